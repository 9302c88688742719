using System.Globalization;
using System.Text;

namespace Orchestrator.Load;

/// <summary>What the scenarios put into the cluster.</summary>
static class Manifests
{
    public static string Site(string name, int replicas, string image = "hello:1", string? tls = null, int graceSeconds = 10) => """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: NAME}
        spec:
          replicas: REPLICAS
          strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
          selector: {matchLabels: {app: NAME}}
          template:
            metadata: {labels: {app: NAME}}
            spec:
              terminationGracePeriodSeconds: GRACE
              containers:
                - name: web
                  image: IMAGE
                  ports: [{name: http, containerPort: 8080}]
                  resources: {requests: {cpu: 10m, memory: 8Mi}}
                  readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: NAME}
        spec: {selector: {app: NAME}, ports: [{port: 80, targetPort: 8080}]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: NAME, annotations: {ingress.orchestrator/ssl-redirect: "false"}}
        spec:
          tls: [TLS]
          rules: [{host: NAME.example, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: NAME, port: {number: 80}}}}]}}]
        """.Replace("NAME", name, StringComparison.Ordinal).Replace("IMAGE", image, StringComparison.Ordinal).Replace("GRACE", graceSeconds.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
        .Replace("[TLS]", tls is null ? "[]" : $"[{{hosts: [{name}.example], secretName: {tls}}}]", StringComparison.Ordinal).Replace("REPLICAS", replicas.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);

    /// <summary>
    /// A service at the given address, whose pods answer with its name. Asked to stop, they serve for a second longer, and until nobody is connected or waits to be (proc_net_tcp(5): 1F90 is their port,
    /// 0A the listener, whose queue is 0, 06 a connection that is over). A starved httpd overflows its backlog of 9: with SYN cookies it would then have clients that are in
    /// no table, and its probes must not leave the service without pods.
    /// </summary>
    public static string Named(string name, string address, int replicas) => $$$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: {{{name}}}}
        spec:
          replicas: {{{replicas}}}
          selector: {matchLabels: {app: {{{name}}}}}
          template:
            metadata: {labels: {app: {{{name}}}}}
            spec:
              terminationGracePeriodSeconds: 60
              securityContext: {sysctls: [{name: net.ipv4.tcp_syncookies, value: "0"}]}
              containers:
                - name: web
                  image: hello:1
                  command: [sh, -c, "mkdir /tmp/www; echo {{{name}}} > /tmp/www/index.html; trap 'sleep 1; while grep :1F90 /proc/net/tcp* | grep -vq -e \" 0A 00000000:00000000 \" -e \" 06 \"; do sleep 1; done; exit' TERM; httpd -f -p 8080 -h /tmp/www & wait"]
                  resources: {requests: {cpu: 20m, memory: 1Mi}}
                  readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 60}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: {{{name}}}}
        spec: {selector: {app: {{{name}}}}, clusterIP: {{{address}}}, ports: [{port: 80, targetPort: 8080}]}
        """;

    /// <summary>A namespace with a Job of two pods that read a ConfigMap and a Secret, and a service of them.</summary>
    public static string Errand(string name) => $$$"""
        apiVersion: v1
        kind: Namespace
        metadata: {name: {{{name}}}}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: errand, namespace: {{{name}}}}
        data: {what: {{{name}}}}
        ---
        apiVersion: v1
        kind: Secret
        metadata: {name: errand, namespace: {{{name}}}}
        stringData: {WORD: {{{name}}}}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: errand, namespace: {{{name}}}}
        spec: {selector: {app: errand}, ports: [{port: 80}]}
        ---
        apiVersion: batch/v1
        kind: Job
        metadata: {name: errand, namespace: {{{name}}}}
        spec:
          completions: 2
          parallelism: 2
          template:
            metadata: {labels: {app: errand}}
            spec:
              restartPolicy: Never
              containers:
                - name: main
                  image: hello:1
                  command: [sh, -c, "grep $WORD /config/what"]
                  envFrom: [{secretRef: {name: errand}}]
                  volumeMounts: [{name: config, mountPath: /config}]
              volumes: [{name: config, configMap: {name: errand}}]
        """;

    /// <summary>An Ingress that leads a host of its own to a site, as JSON.</summary>
    public static byte[] Route(string name, string site) => Encoding.UTF8.GetBytes($$$"""
        {"apiVersion":"networking.k8s.io/v1","kind":"Ingress","metadata":{"name":"{{{name}}}","namespace":"default"},
         "spec":{"rules":[{"host":"{{{name}}}.example","http":{"paths":[
           {"path":"/","pathType":"Prefix","backend":{"service":{"name":"{{{site}}}","port":{"number":80}}
           }}
         ]}}]}}
        """);

    /// <summary>A ConfigMap of one KiB, as JSON.</summary>
    public static byte[] ConfigMap(string name, string value) =>
        Encoding.UTF8.GetBytes($$$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"{{{name}}}","namespace":"default","labels":{"load":"yes"}},"data":{"value":"{{{value}}}","filling":"{{{Filling}}}"}}""");

    /// <summary>A Deployment without pods: what the control plane does for it is its ReplicaSet and its status.</summary>
    public static byte[] Deployment(string name, string version) =>
        Encoding.UTF8.GetBytes($$$"""
            {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"{{{name}}}","namespace":"default"},"spec":{"replicas":0,"selector":{"matchLabels":{"app":"{{{name}}}"} },
            "template":{"metadata":{"labels":{"app":"{{{name}}}"} },"spec":{"containers":[{"name":"web","image":"hello:1","env":[{"name":"VERSION","value":"{{{version}}}"}]}]} } } }
            """);

    static readonly string Filling = new('x', 900);
}
