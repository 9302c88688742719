apiVersion: v1
kind: ConfigMap
metadata: {name: flow, annotations: {link: http://a.test:80/b?c=d, emoji: 😀}}
data:
  long: "\U0001F600"
  script: |
    a:
    	b
