apiVersion: v2
name: wiki
version: 1.0.0
description: No set. A Deployment has a PVC and a key from an install hook, and no pod uses another PVC.
