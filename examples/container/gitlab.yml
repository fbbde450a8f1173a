# A cluster as a service of GitLab CI. Push the image of `ordinal container build` to a registry of
# yours first. Pods are plain processes unless the runner gives services all rights.
test:
  image: registry.example.com/you/with-curl-and-kubectl
  services:
    - name: registry.example.com/you/ordinal-cluster:0.1.0
      alias: cluster
  variables:
    KUBECONFIG: kubeconfig
  script:
    - curl -fsS -X POST http://cluster:6443/kubeconfig >kubeconfig
    - kubectl get nodes
