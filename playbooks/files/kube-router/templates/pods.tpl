{{- $tables := ternary "iptables" "ip6tables" .Values.ipv4 }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-router-policies
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: kube-router-policies}
  updateStrategy:
    rollingUpdate: {maxUnavailable: 20%}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kube-router-policies}
    spec:
      serviceAccountName: kube-router-policies
      priorityClassName: system-node-critical
      hostNetwork: true
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{operator: Exists}]
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      containers:
        - name: kube-router
          image: {{ quote .Values.image }}
          imagePullPolicy: IfNotPresent
          command: [/bin/sh, -c, {{ .Files.Get "run.sh" | toJson }}, kube-router]
          args:
            - --run-firewall=true
            - --run-router=false
            - --run-service-proxy=false
            - --enable-cni=false
            - --enable-ipv4={{ .Values.ipv4 }}
            - --enable-ipv6={{ .Values.ipv6 }}
            - --service-cluster-ip-range={{ join "," .Values.serviceSubnets }}
            - --service-node-port-range={{ .Values.nodePorts }}
            - --health-addr=127.0.0.1
            - --iptables-sync-period=1m # a firewall that reloads can delete the rules
            {{- range .Values.extraArgs }}
            - {{ toJson . }}
            {{- end }}
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources: {{ toJson .Values.resources }}
          securityContext: {privileged: true}
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 20244, path: /healthz}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          # /healthz also answers if the kernel has rejected the rules, or does not apply them to pods on one bridge.
          readinessProbe:
            exec:
              command:
                - /bin/sh
                - -c
                - >-
                  fail() { echo "$1"; exit 1; };
                  grep -q 1 /proc/sys/net/bridge/bridge-nf-call-{{ $tables }} || fail "net.bridge.bridge-nf-call-{{ $tables }} is not 1";
                  {{ $tables }} -w -S FORWARD | grep -q KUBE-ROUTER-FORWARD &&
                  {{ $tables }} -w -S KUBE-ROUTER-FORWARD | grep -q ACCEPT || fail "the node has no rules for policies"
            periodSeconds: 10
            timeoutSeconds: 10
          volumeMounts:
            - {name: modules, mountPath: /lib/modules, readOnly: true}
            - {name: lock, mountPath: /run/xtables.lock}
      volumes:
        - {name: modules, hostPath: {path: /lib/modules}}
        - {name: lock, hostPath: {path: /run/xtables.lock, type: FileOrCreate}}
