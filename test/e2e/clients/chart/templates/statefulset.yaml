apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "guestbook.fullname" . }}
  labels: {{- include "guestbook.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "guestbook.fullname" . }}-headless
  replicas: {{ .Values.replicaCount }}
  selector:
    matchLabels:
      {{- include "guestbook.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: redis
  template:
    metadata:
      annotations:
        checksum/config: {{ include (print $.Template.BasePath "/configmap.yaml") . | sha256sum }}
      labels:
        {{- include "guestbook.labels" . | nindent 8 }}
        app.kubernetes.io/component: redis
    spec:
      serviceAccountName: {{ include "guestbook.fullname" . }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 10
      securityContext:
        fsGroup: 999
        runAsGroup: 999
        runAsNonRoot: true
        runAsUser: 999
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "guestbook.selectorLabels" . | nindent 20 }}
      containers:
        - name: redis
          image: {{ .Values.image.registry }}/library/redis:7
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [sh, /scripts/start.sh]
          env:
            {{- include "guestbook.password" . | nindent 12 }}
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: PRIMARY
              value: {{ printf "%s-0.%s-headless" (include "guestbook.fullname" .) (include "guestbook.fullname" .) }}
          ports:
            - name: redis
              containerPort: 6379
          startupProbe:
            tcpSocket:
              port: redis
            periodSeconds: 1
            failureThreshold: 60
          readinessProbe:
            exec:
              command: [sh, -c, 'redis-cli info replication | grep -E "role:master|master_link_status:up"']
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            exec:
              command: [redis-cli, ping]
            timeoutSeconds: 10
          securityContext: {{- include "guestbook.containerSecurity" . | nindent 12 }}
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
          volumeMounts:
            - name: data
              mountPath: /data
              subPath: redis
            - name: config
              mountPath: /etc/redis/redis.conf
              subPath: redis.conf
            - name: scripts
              mountPath: /scripts
            - name: tmp
              mountPath: /tmp
        - name: metrics
          image: {{ .Values.image.registry }}/library/redis:7
          command: [sh, -c, 'trap exit TERM; while :; do redis-cli info replication | grep role; sleep 5 & wait; done']
          env: {{- include "guestbook.password" . | nindent 12 }}
          securityContext: {{- include "guestbook.containerSecurity" . | nindent 12 }}
      volumes:
        - name: config
          configMap:
            name: {{ include "guestbook.fullname" . }}
        - name: scripts
          configMap:
            name: {{ include "guestbook.fullname" . }}
            defaultMode: 0755
            items:
              - key: start.sh
                path: start.sh
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
