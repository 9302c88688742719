using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Services;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>
/// Keeps the wanted SANs in this server's certificate. Whoever issues the certificate sets none: the server signs it
/// again itself, with the same root, key and validity. That needs no quorum, works beside servers of any version, and
/// neither prolongs a certificate nor changes what a CA rotation waits for.
/// </summary>
public sealed partial class ServerCertificate(
    CredentialFiles files,
    SubjectAltNames names,
    ILogger<ServerCertificate> log
)
{
    /// <summary>For a renewed certificate to which <see cref="WithNames"/> failed to add the SANs.</summary>
    static readonly TimeSpan Resync = TimeSpan.FromSeconds(30);

    long _revision;
    Credential? _checked;
    readonly LogThrottle _throttle = new();

    /// <summary>Tells the address of the <c>kubernetes</c> Service, which is not the usual one in every cluster.</summary>
    public ClusterStore? Store { get; set; }

    /// <summary>
    /// Replaces the current certificate if its SANs differ. A server that has just joined lacks the CA's key until its
    /// store has caught up, so the caller repeats this, though never while the certificate is being renewed.
    /// </summary>
    public void Update()
    {
        _revision = Store?.Current.Revision ?? 0;
        if (
            Store is not null
            && KubernetesService.Find(Store.Current.Find)?.Spec.ClusterIp is { } address
            && !names.All.Contains(address)
        )
            (names, _checked) = (names.With(address), null);
        if (files.Current == _checked)
            return;
        try
        {
            if (!names.AreIn(files.Current.Certificate))
            {
                if (Reissue(files.Current.Certificate) is not { } reissued)
                    return;
                files.ReplaceCertificate(reissued);
                Updated(names.All);
            }

            _checked = files.Current;
        }
        catch (Exception failure) when (IsFileProblem(failure))
        {
            Report(failure);
        }
    }

    /// <summary>Waits until <see cref="Update"/> may have work; not at all if the last one left some.</summary>
    public Task WaitForChangeAsync(TimeProvider clock, CancellationToken token) =>
        Store is null || files.Current != _checked
            ? Task.CompletedTask
            : Store.ChangeAsync(_revision, static change => change.Key.Kind == Service.KindName, Resync, clock, token);

    /// <summary>A renewed certificate with the SANs, so that no client meets it without. Unchanged if that fails.</summary>
    public string WithNames(string certificatePem)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(certificatePem);
            return Reissue(certificate) ?? certificatePem;
        }
        catch (Exception failure) when (IsFileProblem(failure))
        {
            Report(failure);
            return certificatePem;
        }
    }

    string? Reissue(X509Certificate2 certificate) =>
        ClusterAuthority.IssuerOf(certificate, files)?.Reissue(certificate, names);

    static bool IsFileProblem(Exception failure) =>
        failure
            is IOException
                or UnauthorizedAccessException
                or CryptographicException
                or FormatException
                or System.Text.Json.JsonException;

    void Report(Exception failure)
    {
        if (_throttle.Allows(failure.Message))
            NotUpdated(failure.Message);
    }

    [LoggerMessage(EventIds.SansUpdated, LogLevel.Information, "This server's certificate is valid for {Names}")]
    partial void Updated(IReadOnlyList<string> names);

    [LoggerMessage(
        EventIds.SansNotUpdated,
        LogLevel.Warning,
        "The SANs of this server's certificate can't be updated, so kubectl may reject it; retrying: {Problem}"
    )]
    partial void NotUpdated(string problem);
}
