apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  app.conf: |
    
    level: 3
  nested.yaml: |-
    
    
    inner: |
      
      kept: 1
