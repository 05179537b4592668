---
greeting: hello
password: none
ready: true # false keeps Helm waiting
pullPolicy: IfNotPresent
