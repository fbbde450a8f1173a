apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: db
spec:
  selector:
    matchLabels: { app: db }
  {{- if eq .Values.bug "budget-allows-nothing" }}
  minAvailable: {{ .Values.replicas }}
  {{- else }}
  maxUnavailable: 1
  {{- end }}
