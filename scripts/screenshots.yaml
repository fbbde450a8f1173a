# What screenshots.mjs shows: shell scripts in the parts of a shop's programs.
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: Service
metadata: { name: db, namespace: shop }
spec: { clusterIP: None, selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db, namespace: shop }
spec:
  serviceName: db
  replicas: 5
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db, role: replica } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: db
          image: db:17.1
          command: [sh, -c]
          args:
            - |
              rm -f /state/ready; trap 'echo shutting down; exit 0' TERM
              head -c 40M /dev/zero >>/data/log || { echo 'cannot extend the log: No space left on device'; exit 1; }
              echo ready to accept connections; touch /state/ready
              while :; do sleep 3 & wait; head -c 200K /dev/zero >>/data/log; echo "checkpoint complete: $(du -k /data/log | cut -f1) kB"; done
          resources: { limits: { cpu: 500m, memory: 32Mi }, requests: { cpu: 10m } }
          readinessProbe: { exec: { command: [cat, /state/ready] }, periodSeconds: 1 }
          volumeMounts: [{ name: data, mountPath: /data }, { name: state, mountPath: /state }]
      volumes: [{ name: state, emptyDir: {} }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 200Mi } } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: search, namespace: shop }
spec:
  replicas: 4
  selector: { matchLabels: { app: search } }
  template:
    metadata: { labels: { app: search } }
    spec:
      terminationGracePeriodSeconds: 0
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: search } }
      containers: [{ name: search, image: 'search:9', command: [sleep, infinity] }]
---
apiVersion: apps.ordinal.dev/v1alpha1
kind: OrdinalSet
metadata: { name: queue, namespace: shop }
spec:
  replicas: 4
  ordinals: { removed: [1], offline: [3] }
  selector: { matchLabels: { app: queue } }
  template:
    metadata: { labels: { app: queue } }
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{ name: queue, image: 'queue:4', command: [sleep, infinity] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{ name: web, image: 'web:2', command: [sleep, infinity] }]
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec: { selector: { app: www }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ledger, namespace: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: ledger } }
  template:
    metadata: { labels: { app: ledger } }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: ledger
          image: ledger:3
          command: [sh, -c, 'head -c 3M /dev/urandom >/data/entries; exec sleep infinity']
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 32Mi } } }
