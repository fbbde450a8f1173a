# The name of one bug from ../../catalog.ts. Without it, the chart is the corrected version.
bug: ''
