apiVersion: v2
name: galera
description: Three MariaDB servers with Galera replication
version: 2.0.0
