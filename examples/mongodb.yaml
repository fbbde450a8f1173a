# A MongoDB replica set, managed by Ordinal's MongoDB operator. The user's password is in the Secret
# shop-user-app, and the connection string is in status.uri.
apiVersion: databases.ordinal.dev/v1alpha1
kind: MongoDB
metadata:
  name: shop
spec:
  version: '8.0'
  members: 3
  storage: 2Gi
  tls: {} # clients get the CA from the ConfigMap shop-ca
  users:
    - { name: app, roles: [readWrite@shop] }
