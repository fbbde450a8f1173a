# Databases for record.sh. Their pods need not become ready.
apiVersion: databases.ordinal.dev/v1alpha1
kind: MongoDB
metadata: { name: shop }
spec: { version: '8.0', members: 1, storage: 1Gi }
---
apiVersion: databases.ordinal.dev/v1alpha1
kind: Cassandra
metadata: { name: ring }
spec: { version: 5.0.9, storage: 1Gi }
