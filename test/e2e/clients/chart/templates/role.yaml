apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "guestbook.fullname" . }}
  labels: {{- include "guestbook.labels" . | nindent 4 }}
rules:
  - apiGroups: ['']
    resources: [pods, endpoints]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "guestbook.fullname" . }}
  labels: {{- include "guestbook.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "guestbook.fullname" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "guestbook.fullname" . }}
    namespace: {{ .Release.Namespace }}
