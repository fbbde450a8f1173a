apiVersion: example.com/v1alpha1
kind: SampleKind
metadata:
  name: first
spec:
  replicas: 3
