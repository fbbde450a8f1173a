image:
  registry: docker.io
  pullPolicy: IfNotPresent
greeting: welcome
replicaCount: 2
web:
  replicaCount: 2
persistence:
  size: 16Mi
