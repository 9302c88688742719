using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Kubernetes.Conformance.Auth;

public sealed class ServiceAccountTests : ConformanceTest
{
    const string TokenDirectory = "/var/run/secrets/kubernetes.io/serviceaccount";

    string User => $"system:serviceaccount:{Namespace}:default";

    [ApiTest("ServiceAccount, create and review token")]
    public async Task A_requested_token_passes_a_review()
    {
        var account = await CreateAsync(Kind.ServiceAccount, "robot");
        var token = (await Api.PostAsync($"{account.Path}/token", """{"spec": {}}""")).Text("status.token");
        (await ReviewAsync(token)).Shows(
            "status: {authenticated: true, error: null, user.username: $0}",
            $"system:serviceaccount:{Namespace}:robot"
        );
    }

    [ApiTest("RootCA ConfigMap test")]
    public async Task The_root_ca_is_published_and_restored()
    {
        var published = Ref(Kind.ConfigMap, "kube-root-ca.crt");
        var data = (await published.UntilAsync("")).Node("data");
        Assert.Contains("BEGIN CERTIFICATE", $"{data["ca.crt"]}");
        await published.DeleteAsync();
        await published.UntilAsync("data: $0", data);
        await published.PutAsync(Manifest(Kind.ConfigMap, "kube-root-ca.crt").With("data: {'ca.crt': ''}"));
        await published.UntilAsync("data: $0", data);
    }

    [ApiTest("SubjectReview, API Operations")]
    public async Task Access_reviews_agree_with_impersonated_requests()
    {
        const string Rbac = "rbac.authorization.k8s.io/v1";
        await CreateAsync(
            Kind.Of($"{Rbac} Role"),
            "reader",
            "rules: [{verbs: [list], apiGroups: [''], resources: [configmaps]}]"
        );
        await CreateAsync(
            Kind.Of($"{Rbac} RoleBinding"),
            "reader",
            "roleRef: {kind: Role, name: reader}, subjects: [{kind: ServiceAccount, name: default, namespace: $0}]",
            Namespace
        );
        using var account = Target.Connection.NewClient("conformance");
        account.Http.DefaultRequestHeaders.Add("Impersonate-User", User);
        account.Http.DefaultRequestHeaders.Add("Impersonate-Uid", "1");
        account.Http.DefaultRequestHeaders.Add("Impersonate-Group", "system:serviceaccounts");
        foreach (var (kind, allowed) in new[] { (Kind.ConfigMap, true), (Kind.Secret, false) })
        {
            await RetryAsync(async () =>
                Assert.Equal(allowed ? 200 : 403, (await account.SendAsync("GET", kind.PathIn(Namespace))).Code)
            );
            var review = Yaml(
                    "spec: {user: $0, resourceAttributes: {verb: list, resource: $1, namespace: $2}}",
                    User,
                    kind.Plural,
                    Namespace
                )
                .ToJsonString();
            foreach (var path in new[] { "subjectaccessreviews", $"namespaces/{Namespace}/localsubjectaccessreviews" })
                (await Api.PostAsync($"/apis/authorization.k8s.io/v1/{path}", review)).Shows(
                    "status.allowed: $0",
                    allowed
                );
        }
    }

    [NodeTest("Service account tokens auto mount optionally")]
    [Trait("Duration", "long")]
    public Task The_pod_and_then_its_account_decide_whether_a_token_is_mounted()
    {
        bool?[] choices = [null, true, false];
        return Task.WhenAll(
            choices.Select(
                async (ofAccount, i) =>
                {
                    await CreateAsync(
                        Kind.ServiceAccount,
                        $"account-{i}",
                        "automountServiceAccountToken: $0",
                        ofAccount
                    );
                    foreach (var (j, ofPod) in choices.Index())
                    {
                        var pod = await RetryAsync(() =>
                            CreatePodAsync(
                                $"pod-{i}-{j}",
                                $"[ -s {TokenDirectory}/token ] && echo True || echo False",
                                "restartPolicy: Never, serviceAccountName: $0, automountServiceAccountToken: $1",
                                $"account-{i}",
                                ofPod
                            )
                        );
                        Assert.Equal(
                            ofPod ?? ofAccount ?? true,
                            pod.Created.Has("spec.containers.0.volumeMounts: [{mountPath: $0}]", TokenDirectory)
                        );
                        Assert.Equal([$"{ofPod ?? ofAccount ?? true}"], await SucceededAsync(pod));
                    }
                }
            )
        );
    }

    [NodeTest(
        "Service Account Tokens Must AutoMount",
        "TokenRequestProjection should mount a projected volume with token using TokenRequest API."
    )]
    public async Task Mounted_and_projected_tokens_are_valid()
    {
        var pod = await StartPodAsync(
            "reader",
            Serve,
            """
            volumes: [{name: token, projected.sources: [{serviceAccountToken: {path: token, expirationSeconds: 3600}}]}],
            containers.0.volumeMounts: [{name: token, mountPath: /projected}]
            """
        );
        var node = await Ref(Kind.Node, pod.Created.Text("spec.nodeName")).GetAsync();
        foreach (var directory in new[] { TokenDirectory, "/projected" })
        {
            var review = (await ReviewAsync(Assert.Single(await ExecAsync(pod, $"cat {directory}/token")))).Shows(
                "status: {authenticated: true, error: null, user: {username: $0, groups: ['system:authenticated', 'system:serviceaccounts', $1]}}",
                User,
                $"system:serviceaccounts:{Namespace}"
            );
            Assert.StartsWith("JTI=", Extra("credential-id"));
            Assert.Equal((pod.Name, pod.Created.Uid()), (Extra("pod-name"), Extra("pod-uid")));
            Assert.Equal((node.Name(), node.Uid()), (Extra("node-name"), Extra("node-uid")));

            string Extra(string key) =>
                $"{Assert.Single(review.Node("status.user.extra")[$"authentication.kubernetes.io/{key}"]?.AsArray() ?? [])}";
        }

        Assert.Equal([Namespace], await ExecAsync(pod, $"cat {TokenDirectory}/namespace"));
        Assert.Equal(
            Lines($"{(await Ref(Kind.ConfigMap, "kube-root-ca.crt").GetAsync()).Node("data")["ca.crt"]}"),
            await ExecAsync(pod, $"cat {TokenDirectory}/ca.crt")
        );
    }

    /// <summary>The image has no TLS client, so the test verifies the pod's token in its stead, as its account.</summary>
    [NodeTest("OIDC Discovery (ServiceAccountIssuerDiscovery)")]
    public async Task A_pods_token_verifies_against_the_issuers_keys()
    {
        var token = Assert.Single(await OutputAsync($"cat {TokenDirectory}/token")).Split('.');
        var (header, claims) = (Decode(token[0]), Decode(token[1]));
        using var account = Target.Connection.NewClient("conformance");
        account.Http.DefaultRequestHeaders.Add("Impersonate-User", User);
        var discovery = (await account.SendAsync("GET", "/.well-known/openid-configuration", accept: "*/*")).Accepted();
        discovery.Shows("issuer: $0, id_token_signing_alg_values_supported: [$1]", claims["iss"], header["alg"]);
        claims.Shows("sub: $0", User);
        var keys = (
            await account.SendAsync("GET", new Uri(discovery.Text("jwks_uri")).AbsolutePath, accept: "*/*")
        ).Accepted();
        var key = Assert.Single(keys.Items("keys"), each => each.At("kid") == header.At("kid"));
        var (signed, signature) = (
            Encoding.ASCII.GetBytes($"{token[0]}.{token[1]}"),
            Base64Url.DecodeFromChars(token[2])
        );
        if (header.At("alg") == "RS256")
        {
            using var rsa = RSA.Create(new RSAParameters { Modulus = Part("n"), Exponent = Part("e") });
            Assert.True(rsa.VerifyData(signed, signature, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        }
        else
        {
            using var ecdsa = ECDsa.Create(
                new ECParameters
                {
                    Curve = ECCurve.NamedCurves.nistP256,
                    Q = new() { X = Part("x"), Y = Part("y") },
                }
            );
            Assert.True(ecdsa.VerifyData(signed, signature, HashAlgorithmName.SHA256));
        }

        byte[] Part(string name) => Base64Url.DecodeFromChars(key.Text(name));

        static JsonObject Decode(string part) => Parse(Encoding.UTF8.GetString(Base64Url.DecodeFromChars(part)));
    }

    Task<JsonObject> ReviewAsync(string token) =>
        Api.PostAsync("/apis/authentication.k8s.io/v1/tokenreviews", Yaml("spec.token: $0", token).ToJsonString());
}
