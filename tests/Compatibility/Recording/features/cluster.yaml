name: fixtures
vip: 10.88.0.100
options: {pod-encryption: wireguard}
hosts:
  - {ssh: root@10.88.0.1, roles: [server, agent, ingress]}
  - ssh: deploy@n2.example
    name: n2
    address: 10.88.0.2
    roles: [agent]
    options: {label: {zone: b, disk: ssd}}
