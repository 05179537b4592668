# The cache takes the address of the Service kube-dns, so it needs another one for CoreDNS.
apiVersion: v1
kind: Service
metadata:
  name: node-local-dns-upstream
spec:
  selector: {k8s-app: kube-dns}
  ports:
    - {name: udp, port: 53, protocol: UDP}
    - {name: tcp, port: 53, protocol: TCP}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: node-local-dns
data:
  Corefile.base: {{ include "corefile" . | toJson }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: node-local-dns
spec:
  selector:
    matchLabels: {k8s-app: node-local-dns}
  updateStrategy:
    rollingUpdate: {maxUnavailable: 10%}
  template:
    metadata:
      labels: {k8s-app: node-local-dns}
      annotations: {checksum/corefile: {{ include "corefile" . | sha256sum | quote }}}
    spec:
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      hostNetwork: true
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{operator: Exists}]
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      containers:
        - name: node-cache
          image: {{ quote .Values.image }}
          imagePullPolicy: IfNotPresent
          args:
            - -localip={{ join "," .Values.addresses }}
            - -upstreamsvc=node-local-dns-upstream
            - -conf=/etc/Corefile
            - -health-port=9254
            - -pidfile=/tmp/pid # with it, the rules come as soon as the cache listens
          resources: {{ toJson .Values.resources }}
          securityContext:
            capabilities: {add: [NET_ADMIN, NET_RAW]}
          {{- range list "livenessProbe" "readinessProbe" }}
          {{ . }}:
            httpGet: {host: {{ first $.Values.addresses | quote }}, port: 9254, path: /health}
            timeoutSeconds: 5
          {{- end }}
          volumeMounts:
            - {name: corefile, mountPath: /etc/coredns}
            - {name: lock, mountPath: /run/xtables.lock}
      volumes:
        - {name: corefile, configMap: {name: node-local-dns}}
        - {name: lock, hostPath: {path: /run/xtables.lock, type: FileOrCreate}}
