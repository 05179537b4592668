apiVersion: lab.example.com/v1
kind: Greeting
metadata:
  name: {{ .Release.Name }}
text: {{ quote .Values.greeting }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
stringData:
  password: {{ quote .Values.password }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    matchLabels: {app: {{ .Release.Name }}}
  template:
    metadata:
      labels: {app: {{ .Release.Name }}}
    spec:
      terminationGracePeriodSeconds: 0
      tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
      {{- if not .Values.ready }}
      readinessGates: [{conditionType: lab.example.com/never}]
      {{- end }}
      containers:
        - name: main
          image: {{ required "image is required" .Values.image }}
          imagePullPolicy: {{ .Values.pullPolicy }}
          command: [/bin/busybox, httpd, -f, -p, "8080", -h, /bin]
          env: [{name: PASSWORD, value: {{ quote .Values.password }}}]
