---
apiVersion: v2
name: node-local-dns
description: NodeLocal DNSCache, which sends all that it has not cached to CoreDNS
version: 1.0.0
