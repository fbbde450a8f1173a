# Runs a cluster as a service container in GitHub Actions. First push the image that
# `ordinal container build` creates to your registry.
on: push
jobs:
  test:
    runs-on: ubuntu-latest
    services:
      cluster:
        image: ghcr.io/you/ordinal-cluster:0.2.0
        ports: ['127.0.0.1:6443:6443']
        options: >-
          --cap-add SYS_ADMIN --cap-add NET_ADMIN --cap-add SYS_PTRACE
          --security-opt seccomp=unconfined --security-opt apparmor=unconfined
          --security-opt systempaths=unconfined
    env:
      KUBECONFIG: kubeconfig
    steps:
      - run: curl -fsS -X POST http://localhost:6443/kubeconfig >kubeconfig
      - run: kubectl get nodes
