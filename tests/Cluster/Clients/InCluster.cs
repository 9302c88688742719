using Orchestrator.Testing;

namespace Orchestrator.Cluster.Clients;

/// <summary>Manifests for real programs that run as pods and call the API.</summary>
static class InCluster
{
    /// <summary>A pod with a ServiceAccount and a Role of its own, all named as the program.</summary>
    /// <remarks>The program is mounted from the node: importing images of this size would cost more than the tests.</remarks>
    /// <param name="script">One line for a shell, which has the program in its PATH.</param>
    public static string Program(string program, string rules, string script, string node = "null") =>
        $$"""
            apiVersion: v1
            kind: ServiceAccount
            metadata: {name: {{program}} }
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: {name: {{program}} }
            rules: [{{rules}}]
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: {{program}} }
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{program}} }
            subjects: [{kind: ServiceAccount, name: {{program}} }]
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: {{program}}, labels: {app: {{program}} } }
            spec:
              serviceAccountName: {{program}}
              nodeName: {{node}}
              terminationGracePeriodSeconds: 1
              containers:
              - name: main
                image: hello:1
                command: [sh, -c, {{System.Text.Json.JsonSerializer.Serialize(script)}}]
                volumeMounts:
                - {name: program, mountPath: /bin/{{program}}, readOnly: true}
                - {name: loader, mountPath: /lib64/ld-linux-x86-64.so.2, readOnly: true}
              volumes:
              - {name: program, hostPath: {path: {{CondaPrograms.PathOf(program)}} } }
              - {name: loader, hostPath: {path: /lib64/ld-linux-x86-64.so.2} }
            """;

    public static string Reads(string group, string resources) =>
        $"{{apiGroups: ['{group}'], resources: [{resources}], verbs: [get, list, watch]}}";
}
