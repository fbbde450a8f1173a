# A small store that appends each note to a file on its PVC. It runs the Node.js of your machine.
# Remove `flush: true` to see `ordinal check` find the writes that a power failure loses.
apiVersion: v1
kind: Service
metadata:
  name: notes
spec:
  clusterIP: None
  selector: { app: notes }
  ports: [{ name: http, port: 8080 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: notes
spec:
  serviceName: notes
  selector:
    matchLabels: { app: notes }
  template:
    metadata:
      labels: { app: notes }
    spec:
      containers:
        - name: notes
          image: host
          command: [node, -e]
          args:
            - |
              const { appendFileSync, readFileSync } = require('node:fs');
              const file = '/data/notes';
              const append = (text) => appendFileSync(file, text, { flush: true });
              append('\n');
              require('node:http')
                .createServer((request, response) => {
                  if (request.method === 'GET') return response.end(readFileSync(file));
                  append(`${request.url};\n`);
                  response.end();
                })
                .listen(8080, process.env.POD_IP);
              process.on('SIGTERM', () => process.exit(0));
          env:
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe:
            tcpSocket: { port: http }
            periodSeconds: 1
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
