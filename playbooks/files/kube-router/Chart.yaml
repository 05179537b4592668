---
apiVersion: v2
name: kube-router
description: The part of kube-router that enforces NetworkPolicy objects, beside another pod network
version: 1.0.0
