---
apiVersion: v2
name: metallb-pool
description: The addresses that MetalLB gives to Services, and announces in their subnet
version: 1.0.0
