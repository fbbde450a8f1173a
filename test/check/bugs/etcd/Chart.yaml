apiVersion: v2
name: etcd
description: Three etcd members that join one by one, and leave when the set is scaled down
version: 2.0.0
