# Runs a cluster as a service in GitLab CI. First push the image that `ordinal container build` creates
# to your registry. Pods run as plain processes unless the runner starts services in privileged mode.
test:
  image: registry.example.com/you/with-curl-and-kubectl
  services:
    - name: registry.example.com/you/ordinal-cluster:0.2.0
      alias: cluster
  variables:
    KUBECONFIG: kubeconfig
  script:
    - curl -fsS -X POST http://cluster:6443/kubeconfig >kubeconfig
    - kubectl get nodes
