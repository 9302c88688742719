apiVersion: v1
kind: Secret
metadata: {name: rolling}
stringData: {password: two}
