# A replica set of MongoDB, kept by the operator that comes with Ordinal. The password of its user
# is in the Secret shop-user-app, the address in `kubectl get mongodb shop -o yaml`.
apiVersion: databases.ordinal.dev/v1alpha1
kind: MongoDB
metadata:
  name: shop
spec:
  version: '8.0'
  members: 3
  storage: 2Gi
  users:
    - { name: app, database: shop, roles: [readWrite] }
