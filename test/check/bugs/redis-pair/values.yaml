# The name of one bug from ../../catalog.ts. Without it, the chart is the corrected version.
bug: ''
# Simulates the time that a server with much data needs to start.
startSeconds: 0
