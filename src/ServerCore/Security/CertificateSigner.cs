using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.SigningRequests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>Signs approved CertificateSigningRequests for users, and deletes old requests.</summary>
sealed class CertificateSigner(
    ClusterStore store,
    RequestPipeline pipeline,
    ClusterAuthority authority,
    ControlPlaneOptions options,
    TimeProvider clock
) : ReconcileTask("certificate-signer", store, pipeline, clock)
{
    const int MinRsaBits = 2048;
    static readonly string[] Usages = ["client auth", "digital signature", "key encipherment"];
    static readonly TimeSpan KeepFinished = TimeSpan.FromHours(1),
        KeepPending = TimeSpan.FromHours(24);

    protected override TimeSpan Interval => TimeSpan.FromMinutes(10);

    protected override bool Concerns(Change change) => change.Key.Kind == SigningRequest.StorageName;

    // One request a round, because two may be for the same user.
    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) =>
        state
            .All<Unstructured>(SigningRequest.StorageName)
            .Where(each => each.Metadata.DeletionTimestamp is null)
            .Select(each => Decide(state, new SigningRequest(each)))
            .FirstOrDefault(each => each.Length > 0)
        ?? [];

    Operation[] Decide(ClusterState state, SigningRequest request)
    {
        var isFinished = request.Certificate.Length > 0 || request.Is("Denied") || request.Is("Failed");
        if (HasElapsed(LastChange(request), isFinished ? KeepFinished : KeepPending))
            return [new Delete(request.Resource.Key, request.Resource.Metadata.Uid)];
        if (
            isFinished
            || !request.Is("Approved")
            || !request.Signer.StartsWith("kubernetes.io/", StringComparison.Ordinal)
        )
            return [];
        if (request.Signer != SigningRequest.ClientSigner)
            return
            [
                Fail(request, $"this cluster signs only for {SigningRequest.ClientSigner}; nodes join with a token"),
            ];
        if (!request.Usages.Contains(Usages[0]) || request.Usages.Except(Usages).Any())
            return [Fail(request, $"usages must include \"{Usages[0]}\", and be among: {string.Join(", ", Usages)}")];
        if (request.Parse() is not var (key, name, groups) || IsWeak(key))
            return [Fail(request, $"the request needs an ECDSA key, or an RSA key of at least {MinRsaBits} bits")];
        if (UserRecord.Problem(name, groups) is { } problem)
            return [Fail(request, problem)];

        // The subject is built here and not copied, so that no request yields a machine's certificate.
        var (user, record) = (UserRecord.ForIssuing(state, name), authority.Record);
        var life = TimeSpan.FromSeconds(
            Math.Clamp(request.ExpirationSeconds ?? double.MaxValue, 0, options.CertificateLife.TotalSeconds)
        );
        var certificate = record
            .Signing(Convert.FromBase64String(authority.KeyText))
            .Sign(key, user.IdentityWith(groups), Now, life);
        return
        [
            user.Issued(groups, Now + life, record.SignerDigest).Put(state),
            WithStatus(request, status =>
                status["certificate"] = Convert.ToBase64String(Encoding.ASCII.GetBytes($"{certificate}\n"))
            ),
        ];
    }

    UpdateStatus Fail(SigningRequest request, string why) => WithStatus(request, status => status["conditions"]
                ?.AsArray()
                .Add(
                    (JsonNode)
                        new JsonObject
                        {
                            ["type"] = "Failed",
                            ["status"] = "True",
                            ["reason"] = "SignerValidationFailure",
                            ["message"] = why,
                            ["lastUpdateTime"] = JsonFields.Timestamp(Now),
                        }
                ));

    static UpdateStatus WithStatus(SigningRequest approved, Action<JsonNode> change)
    {
        var status = JsonNode.Parse($"{approved.Resource.Field("status")}")!; // it has the approval
        change(status);
        return new(approved.Resource.WithField("status", status));
    }

    static bool IsWeak(PublicKey key)
    {
        using var rsa = key.GetRSAPublicKey();
        return rsa?.KeySize < MinRsaBits;
    }

    DateTimeOffset? LastChange(SigningRequest request) =>
        request
            .Conditions.Select(each =>
                DateTimeOffset.TryParse(each.Text("lastUpdateTime"), CultureInfo.InvariantCulture, out var time)
                && time <= Now
                    ? time
                    : (DateTimeOffset?)null
            )
            .Append(request.Resource.Metadata.CreationTimestamp)
            .Max();
}
