# A cluster as a service of GitHub Actions. Push the image of `ordinal container build` to a
# registry of yours first.
on: push
jobs:
  test:
    runs-on: ubuntu-latest
    services:
      cluster:
        image: ghcr.io/you/ordinal-cluster:0.1.0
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
