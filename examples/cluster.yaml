# A cluster configuration. Use it with: ordinal up --detach --config cluster.yaml
apiVersion: ordinal.dev/v1alpha1
kind: Cluster
name: shop
nodes:
  - role: control-plane
  - role: worker
    labels: { topology.kubernetes.io/zone: a }
    extraMounts: [{ hostPath: ., containerPath: /project, readOnly: true }]
  - role: worker
    labels: { topology.kubernetes.io/zone: b }
    taints: [{ key: dedicated, value: db, effect: NoSchedule }]
ports:
  - port: 8080:80 # Ingresses and Gateways
  - port: 5432:30432 # a nodePort
admission:
  podSecurity:
    defaults: { warn: baseline }
    exemptions: { namespaces: [kube-system] }
