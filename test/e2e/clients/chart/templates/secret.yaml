{{- $known := lookup "v1" "Secret" .Release.Namespace (include "guestbook.fullname" .) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "guestbook.fullname" . }}
  labels: {{- include "guestbook.labels" . | nindent 4 }}
type: Opaque
data:
  password: {{ if $known }}{{ $known.data.password }}{{ else }}{{ randAlphaNum 20 | b64enc }}{{ end }}
