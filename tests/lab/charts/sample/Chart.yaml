---
apiVersion: v2
name: sample
description: A pod, a Secret and a custom resource, for the tests of charts
version: 1.0.0
