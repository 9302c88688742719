using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Differential;

/// <summary>Verdicts, messages and warnings are those of the real kube-apiserver.</summary>
[Collection(ReferenceServerUsers.Collection)]
public sealed partial class PodSecurityTests(ReferenceServer reference) : IAsyncLifetime
{
    const string Namespaces = "/api/v1/namespaces";
    const string Hardened = "securityContext:{allowPrivilegeEscalation:false,capabilities:{drop:['ALL']}}";

    /// <summary>Passes the restricted level. Containers are maps here, so that a merge patch can change one.</summary>
    const string Compliant = $$"""
        {securityContext:{runAsNonRoot:true,seccompProfile:{type:'RuntimeDefault'} },
         initContainers:{z:{ {{Hardened}} } }, containers:{b:{ {{Hardened}} },a:{ {{Hardened}} } } }
        """;

    /// <summary>Each check that depends on the version.</summary>
    const string Versioned = """
        {securityContext:{runAsUser:0,seccompProfile:null,seLinuxOptions:{type:'container_engine_t'},sysctls:[
          {name:'net.ipv4.tcp_wmem',value:'1'},{name:'net.ipv4.tcp_fin_timeout',value:'1'},{name:'net.ipv4.ip_local_reserved_ports',value:'1'}]},
         containers:{a:{securityContext:{allowPrivilegeEscalation:null,capabilities:{add:['NET_RAW']},seccompProfile:{type:'Unconfined'}},
          startupProbe:{tcpSocket:{host:'h',port:1}}}}}
        """;

    static readonly string[] Changes =
    [
        "{}",
        Versioned,
        "{securityContext:null,containers:{a:{securityContext:null},b:{securityContext:null}}}",
        "{securityContext:null,containers:{a:{securityContext:{runAsNonRoot:true,seccompProfile:{type:'Localhost',localhostProfile:'p'}}}}}",
        "{securityContext:{runAsNonRoot:false,seccompProfile:{type:'Unconfined'}},containers:{b:{securityContext:{runAsNonRoot:false,runAsUser:0}}}}",
        "{hostNetwork:true,hostPID:true,hostIPC:true,containers:{a:{ports:[{containerPort:80}]}}}",
        "{hostIPC:false,containers:{a:{ports:[{containerPort:80}],securityContext:{privileged:false,procMount:'Default',runAsUser:5}}}}",
        "{containers:{a:{ports:[{containerPort:1,hostPort:9},{containerPort:2,hostPort:80}]},b:{ports:[{containerPort:3,hostPort:81}]}}}",
        "{initContainers:{z:{securityContext:{privileged:true,allowPrivilegeEscalation:true}}}}",
        "{containers:{a:{securityContext:{capabilities:{add:['NET_BIND_SERVICE']}}}}}",
        "{containers:{a:{securityContext:{capabilities:{add:['SYS_TIME','CHOWN','ALL'],drop:['all']}}},b:{securityContext:{capabilities:{add:['CAP_KILL']}}}}}",
        "{volumes:[{name:'y',hostPath:{path:'/'}},{name:'x',hostPath:{path:'/a'}},{name:'n',nfs:{server:'s',path:'/'}}]}",
        "{volumes:[{name:'a'},{name:'b',secret:{secretName:'s'}},{name:'c',csi:{driver:'d'}},{name:'d',persistentVolumeClaim:{claimName:'c'}}]}",
        "{hostUsers:false,containers:{a:{securityContext:{procMount:'Unmasked',runAsUser:0}}}}",
        "{securityContext:{appArmorProfile:{type:'Unconfined'}},containers:{a:{securityContext:{appArmorProfile:{type:'Unconfined'}}},b:{securityContext:{appArmorProfile:{type:'RuntimeDefault'}}}}}",
        "{securityContext:{seLinuxOptions:{type:'spc_t',user:'u'}},containers:{a:{securityContext:{seLinuxOptions:{type:'a_t',role:'r'}}},b:{securityContext:{seLinuxOptions:{level:'s0'}}}}}",
        "{securityContext:{sysctls:[{name:'net.core.somaxconn',value:'1'},{name:'kernel.shm_rmid_forced',value:'1'},{name:'kernel.msgmax',value:'1'}]}}",
        "{hostNetwork:true,securityContext:{windowsOptions:{hostProcess:true}},containers:{a:{securityContext:{windowsOptions:{hostProcess:true}}}}}",
        "{containers:{a:{livenessProbe:{httpGet:{host:'y',port:1}},lifecycle:{preStop:{httpGet:{host:'x',port:1}}}},b:{readinessProbe:{tcpSocket:{host:'y',port:1}}}}}",
    ];

    readonly List<string> _differences = [];
    TestApiServer _ours = null!; // InitializeAsync

    public async Task InitializeAsync() => _ours = await TestApiServer.StartAsync();

    public async Task DisposeAsync() => await _ours.DisposeAsync();

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Every_check_rejects_pods_and_warns_of_templates_alike()
    {
        List<int> codes = [];
        foreach (var labels in (string[])["enforce=restricted", "enforce=baseline warn=restricted"])
        {
            var home = await NamespaceAsync(labels);
            foreach (var change in Changes)
            {
                codes.Add((await CreateAsync($"{home}/pods?dryRun=All", $"spec:{Spec(change)}")).Code);
                await CreateAsync($"{home}/podtemplates?dryRun=All", $"template:{{spec:{Spec(change)}}}");
            }
        }

        AssertSame();
        Assert.Equal([201, 403], codes.Distinct());
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Pinned_versions_select_the_same_checks()
    {
        const string Annotations = """
            {'seccomp.security.alpha.kubernetes.io/pod':'unconfined','container.seccomp.security.alpha.kubernetes.io/b':'docker/default',
             'container.apparmor.security.beta.kubernetes.io/a':'unconfined','container.apparmor.security.beta.kubernetes.io/b':'localhost/p'}
            """;
        foreach (var minor in (int[])[0, 7, 8, 18, 19, 21, 22, 23, 26, 27, 28, 29, 30, 31, 32, 33, 34, 99])
        {
            var home = await NamespaceAsync(
                $"enforce=baseline enforce-version=v1.{minor} warn=restricted warn-version=v1.{minor}"
            );
            Assert.Equal(403, (await CreateAsync($"{home}/pods", $"spec:{Spec(Versioned)}")).Code);
            (
                await CreateAsync(
                    $"{home}/podtemplates",
                    $"template:{{metadata:{{annotations:{Annotations}}},spec:{Spec(Versioned)}}}"
                )
            ).Succeeded();
        }

        AssertSame();
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Every_workload_is_warned_of_but_not_when_it_is_scaled()
    {
        var home = await NamespaceAsync("enforce=baseline enforce-version=v1.30");
        var (apps, batch) = (
            home.Replace("/api/", "/apis/apps/", StringComparison.Ordinal),
            home.Replace("/api/", "/apis/batch/", StringComparison.Ordinal)
        );
        var template = $"template:{{metadata:{{labels:{{a:'b'}}}},spec:{Spec("{hostNetwork:true}")}}}";
        var job = $"spec:{{template:{{spec:{Spec("{hostPID:true,restartPolicy:'Never'}")}}}}}";
        List<ApiResponse> created =
        [
            await CreateAsync($"{home}/replicationcontrollers", $"spec:{{{template}}}"),
            await CreateAsync($"{batch}/jobs", job),
            await CreateAsync($"{batch}/cronjobs", $"spec:{{schedule:'@daily',jobTemplate:{{{job}}}}}"),
        ];
        foreach (var kind in (string[])["deployments", "replicasets", "statefulsets", "daemonsets"])
            created.Add(await CreateAsync($"{apps}/{kind}", $"spec:{{selector:{{matchLabels:{{a:'b'}}}},{template}}}"));
        await SendAsync("PATCH", $"{apps}/deployments/x/scale", "{spec:{replicas:2}}");
        await SendAsync("PATCH", $"{apps}/deployments/x", "{spec:{replicas:3}}");

        AssertSame();
        Assert.All(created, response => Assert.NotEmpty(response.Warnings));
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Labels_are_validated_and_existing_pods_are_warned_of_and_stay_editable()
    {
        foreach (
            var labels in (string[])
                ["enforce=Baseline", "warn=", "audit-version=1.30", "enforce-version=v1.03 audit=x warn-version=v2.0"]
        )
            Assert.Equal(
                422,
                (await SendAsync("POST", Namespaces, $"{{metadata:{{name:'invalid',labels:{Labels(labels)}}}}}")).Code
            );
        var home = await NamespaceAsync("audit=restricted");
        foreach (var (index, change) in ((int[])[5, 0, 2, 2, 5, 5, 8]).Index())
            (await CreateAsync($"{home}/pods", $"spec:{Spec(Changes[change])}", $"pod-{index}")).Succeeded();

        foreach (
            var labels in (string[])
                [
                    "enforce=none",
                    "enforce=baseline",
                    "enforce=restricted",
                    "warn=baseline",
                    "enforce=baseline",
                    "enforce-version=v1.20",
                ]
        )
            await SendAsync("PATCH", home, $"{{metadata:{{labels:{Labels(labels)}}}}}");
        (await SendAsync("PATCH", $"{home}/pods/pod-0", "{metadata:{labels:{a:'b'}}}")).Succeeded();

        AssertSame();
    }

    static string Labels(string labels) =>
        $"{{{string.Join(',', labels.Split(' ').Select(label => label.Split('=')).Select(pair => $"'pod-security.kubernetes.io/{pair[0]}':'{pair[1]}'"))}}}";

    static string Spec(string change)
    {
        var spec = MergePatch.Apply(Parse(Compliant), Parse(change));
        foreach (var list in (string[])["initContainers", "containers"])
            spec[list] = new JsonArray([
                .. spec[list]!
                    .AsObject()
                    .Select(each =>
                        MergePatch.Apply(each.Value!.DeepClone().AsObject(), Parse($"{{name:'{each.Key}',image:'i'}}"))
                    ),
            ]);
        return spec.ToJsonString();
    }

    /// <summary>JSON with bare keys and single quotes.</summary>
    static JsonObject Parse(string text) =>
        JsonNode.Parse(BareKey().Replace(text, "'$1':").Replace('\'', '"'))!.AsObject();

    [GeneratedRegex(@"(\w+):")]
    private static partial Regex BareKey();

    async Task<string> NamespaceAsync(string labels)
    {
        var name = $"secured-{Guid.NewGuid():N}";
        (await SendAsync("POST", Namespaces, $"{{metadata:{{name:'{name}',labels:{Labels(labels)}}}}}")).Succeeded();
        return $"{Namespaces}/{name}";
    }

    Task<ApiResponse> CreateAsync(string path, string fields, string name = "x") =>
        SendAsync("POST", path, $"{{metadata:{{name:'{name}'}},{fields}}}");

    /// <returns>The real server's response.</returns>
    async Task<ApiResponse> SendAsync(string method, string path, string text)
    {
        var (body, type) = (Parse(text).ToJsonString(), method == "PATCH" ? ApiClient.MergePatch : ApiClient.Json);
        var upstream = await new ApiClient(await reference.HttpAsync()).SendAsync(method, path, body, type);
        var ours = await _ours.Api.SendAsync(method, path, body, type);
        if (Verdict(upstream) != Verdict(ours))
            _differences.Add($"{method} {path} {body}\n  upstream {Verdict(upstream)}\n  ours     {Verdict(ours)}");
        return upstream;

        // Both have other warnings too, of deprecated or ineffective fields.
        static string Verdict(ApiResponse response) =>
            $"{response.Code} {response.Body["message"]} "
            + string.Join(
                ' ',
                response.Warnings.Where(each =>
                    each.Contains("PodSecurity", StringComparison.Ordinal)
                    || each.Contains("\"pod-", StringComparison.Ordinal)
                )
            );
    }

    void AssertSame() => Assert.True(_differences.Count == 0, string.Join('\n', _differences));
}
