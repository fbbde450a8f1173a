# The StatefulSet of the Kubernetes documentation, in a form that needs no images.
apiVersion: v1
kind: Service
metadata:
  name: nginx
  labels:
    app: nginx
spec:
  ports:
    - port: 80
      targetPort: web
      name: web
  clusterIP: None
  selector:
    app: nginx
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: web
spec:
  selector:
    matchLabels:
      app: nginx # has to match .spec.template.metadata.labels
  serviceName: nginx
  replicas: 3
  template:
    metadata:
      labels:
        app: nginx
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: nginx
          image: host # runs the programs of this machine: here, Node.js serves the volume
          command: [node, -e]
          args:
            - |
              const { createServer } = require('node:http');
              const { appendFileSync, readFileSync } = require('node:fs');
              const page = '/usr/share/nginx/html/index.html';
              // As plain processes, pods share the machine's ports: each takes its own address.
              const address = process.env.POD_IP.startsWith('127.') ? process.env.POD_IP : undefined;
              appendFileSync(page, `started on ${process.env.HOSTNAME}\n`);
              createServer((request, response) => response.end(readFileSync(page)))
                .listen(8080, address, () => console.log('serving'));
              process.on('SIGTERM', () => process.exit(0));
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - containerPort: 8080
              name: web
          readinessProbe:
            httpGet:
              path: /
              port: web
            periodSeconds: 1
          volumeMounts:
            - name: www
              mountPath: /usr/share/nginx/html
  volumeClaimTemplates:
    - metadata:
        name: www
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
