apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      serviceAccountName: db
      terminationGracePeriodSeconds: 8
      containers:
        - name: redis
          image: localhost/redis:1
          imagePullPolicy: Never
          command:
            - sh
            - -ec
            - |
              {{- if eq .Values.bug "wrong-directory" }}
              mkdir -p /var/lib/redis && cd /var/lib/redis
              {{- else }}
              cd /srv/redis/data
              {{- end }}

              # The first start replaces the data with the initial data, which is empty here.
              {{- if eq .Values.bug "seeds-again" }}
              # A backup does not contain the status, so the restored data look like a first start.
              account=/var/run/secrets/kubernetes.io/serviceaccount
              status() {
                curl -fsS --retry 5 --retry-all-errors --cacert $account/ca.crt \
                  -H "Authorization: Bearer $(cat $account/token)" "$@" \
                  https://kubernetes.default.svc/apis/apps/v1/namespaces/{{ .Release.Namespace }}/statefulsets/db/status
              }
              current=$(status)
              if ! echo "$current" | grep -q '"type": *"Seeded"'; then
                rm -rf appendonlydir
                status -o /dev/null -X PATCH -H 'Content-Type: application/merge-patch+json' \
                  -d '{"status":{"conditions":[{"type":"Seeded","status":"True"}]}}'
              fi
              {{- else }}
              [ -e seeded ] || { rm -rf appendonlydir; touch seeded; sync -f .; }
              {{- end }}

              set -- redis-server --protected-mode no --save '' --appendonly yes --appendfsync always
              {{- if eq .Values.bug "shell-keeps-sigterm" }}
              # The shell stays PID 1, and does not pass the signal on.
              "$@"
              echo 'Redis has stopped.'
              {{- else }}
              exec "$@"
              {{- end }}
          ports:
            - { name: redis, containerPort: 6379 }
          readinessProbe:
            exec: { command: [sh, -c, 'redis-cli ping | grep -qx PONG'] }
            periodSeconds: 1
            timeoutSeconds: 5
          volumeMounts:
            - name: data
              {{- if eq .Values.bug "image-volume-hides-pvc" }}
              mountPath: /srv/redis # the image declares the VOLUME /srv/redis/data
              {{- else }}
              mountPath: /srv/redis/data
              {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app: db
          {{- if eq .Values.bug "version-in-claim-template" }}
          helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
          {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 64Mi } }
