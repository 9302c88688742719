apiVersion: v1
kind: ConfigMap
metadata:
  name: "settings\n"
  namespace: "shop\n"
  labels:
    tier: "web\n"
    "team\n": checkout
data:
  "key\n": value
