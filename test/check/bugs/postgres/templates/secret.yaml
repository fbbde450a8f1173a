{{- $password := randAlphaNum 16 | b64enc }}
{{- if ne .Values.bug "new-password" }}
{{- with lookup "v1" "Secret" .Release.Namespace "db" }}
{{- $password = .data.password }}
{{- end }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: db
data:
  password: {{ $password }}
