# Runs a cluster with Docker Compose:
#   ordinal container build && docker compose up --wait
#   docker compose exec cluster ordinal kubeconfig >kubeconfig
# Other services get their kubeconfig with: curl -X POST http://cluster:6443/kubeconfig
services:
  cluster:
    image: ordinal-cluster:0.2.0
    # Pods with images, volumes and IP addresses need these settings. The API alone does not.
    cap_add: [SYS_ADMIN, NET_ADMIN, SYS_PTRACE]
    security_opt: [seccomp=unconfined, apparmor=unconfined, systempaths=unconfined]
    ports:
      - 127.0.0.1:6443:6443 # anyone who can reach this port is a cluster administrator
    environment:
      ORDINAL_NODES: '2' # any option of `ordinal up`
    volumes:
      - data:/var/lib/ordinal
    stop_grace_period: 1m
volumes:
  data:
