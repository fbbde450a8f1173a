# A sound set whose pods stop one after another, so that its controller is refused a pod many times.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 9
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: main
          image: localhost/busybox:1
          command: [sh, -c, "trap 'sleep $((${HOSTNAME#db-} / 2)); exit' TERM; sleep 9999 & wait"]
