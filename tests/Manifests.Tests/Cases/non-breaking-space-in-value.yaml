apiVersion: v1
kind: ConfigMap
metadata: {name: Wrong}
data:
  text: "prix: 10"
