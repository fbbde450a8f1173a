# A cluster by docker compose:
#   ordinal container build && docker compose up --wait
#   docker compose exec cluster ordinal kubeconfig >kubeconfig
# Other services ask for theirs: curl -X POST http://cluster:6443/kubeconfig
services:
  cluster:
    image: ordinal-cluster:0.1.0
    # For pods with images, volumes and addresses; the API alone needs neither.
    cap_add: [SYS_ADMIN, NET_ADMIN, SYS_PTRACE]
    security_opt: [seccomp=unconfined, apparmor=unconfined, systempaths=unconfined]
    ports:
      - 127.0.0.1:6443:6443 # whoever reaches it is its administrator
    environment:
      ORDINAL_NODES: '2' # any option of `ordinal up`
    volumes:
      - data:/var/lib/ordinal
    stop_grace_period: 1m
volumes:
  data:
