# Runs a project folder as a Deployment, without an image. A saved change is served half a second later.
# Replace /my/project with your folder: ordinal example project | sed "s|/my/project|$PWD|" | kubectl apply -f -
# Any program that reloads by itself works as the command, such as `tsx watch`, `air` or `uvicorn --reload`,
# if it is in the project or below /usr or /opt. It must listen on $PORT.
apiVersion: v1
kind: Service
metadata:
  name: project
spec:
  type: NodePort
  selector:
    app: project
  ports:
    - port: 8080
      nodePort: 30080 # http://localhost:30080
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: project
spec:
  selector:
    matchLabels:
      app: project
  template:
    metadata:
      labels:
        app: project
    spec:
      containers:
        - name: app
          image: host # uses the programs of this machine
          command: [node, --watch, server.js]
          workingDir: /my/project
          env:
            - name: PORT
              value: '8080'
          volumeMounts:
            - name: project
              mountPath: /my/project
      volumes:
        - name: project
          hostPath:
            path: /my/project
            type: Directory
