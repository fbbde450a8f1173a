# A Cassandra cluster that you scale by changing `replicas`. A node streams its data to the others before it is
# removed, and its PVC is deleted afterwards. Keyspaces need NetworkTopologyStrategy with 3 replicas in dc1.
apiVersion: v1
kind: Service
metadata:
  name: cassandra
spec:
  clusterIP: None
  publishNotReadyAddresses: true # so that nodes find the seed when all start at once
  selector: { app: cassandra }
  ports:
    - { name: cql, port: 9042 }
---
apiVersion: apps.ordinal.dev/v1alpha1
kind: OrdinalSet
metadata:
  name: cassandra
spec:
  serviceName: cassandra
  replicas: 3
  minAvailable: Majority # with more than 4 nodes, use the number of nodes minus one
  selector:
    matchLabels: { app: cassandra }
  hooks:
    # nodetool also succeeds while an earlier call is still running, so the hook checks that the node has left.
    leave:
      command: [sh, -c, 'nodetool decommission; nodetool netstats | grep "^Mode: DECOMMISSIONED"']
  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete } # a node that has left cannot rejoin with its old data
  template:
    metadata:
      labels: { app: cassandra }
    spec:
      terminationGracePeriodSeconds: 180
      containers:
        - name: cassandra
          image: cassandra:5.0.9
          env:
            - { name: CASSANDRA_CLUSTER_NAME, value: demo }
            - { name: CASSANDRA_SEEDS, value: cassandra-0.cassandra } # a seed does not fetch data when it joins
            - { name: CASSANDRA_ENDPOINT_SNITCH, value: GossipingPropertyFileSnitch }
            - { name: CASSANDRA_DC, value: dc1 }
            - { name: MAX_HEAP_SIZE, value: 512M }
          ports:
            - { name: cql, containerPort: 9042 }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
            limits: { memory: 2Gi }
          readinessProbe: # the port opens when the node has joined
            tcpSocket: { port: cql }
          lifecycle:
            preStop:
              exec: { command: [nodetool, drain] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/cassandra }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 2Gi } }
