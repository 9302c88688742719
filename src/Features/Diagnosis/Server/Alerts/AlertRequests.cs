using System.Security.Cryptography;
using System.Text;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>Validates requests. No error repeats a value, which may be a URL in the wrong place.</summary>
static class AlertRequests
{
    const int MaxUrlLength = 2048,
        MaxTextLength = 253,
        MaxSilenceDays = 365;

    public static string Name(string name, string what = "name") =>
        MemberRecord.IsName(name) && !name.Contains('.')
            ? name
            : throw RpcErrors.Invalid($"the {what} must be 1 to 64 lowercase letters, digits and inner dashes");

    public static (Uri Url, string Format) Destination(AddReceiverRequest request)
    {
        Name(request.Name);
        if (request.Cluster.Length > 0)
            Name(request.Cluster, "cluster's name");
        if (
            request.Url.Length > MaxUrlLength
            || request.Url.Any(each => char.IsWhiteSpace(each) || char.IsControl(each))
            || !Uri.TryCreate(request.Url, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https")
        )
            throw RpcErrors.Invalid(
                $"the URL must be one http:// or https:// URL of at most {MaxUrlLength} characters, without spaces"
            );
        var format = request.Format is "" ? AlertFormats.Detect(url) : request.Format;
        if (!AlertFormats.All.Contains(format))
            throw RpcErrors.Invalid($"the format must be one of {string.Join(", ", AlertFormats.All)}");
        if (format == AlertFormats.Heartbeat && (request.Logs || request.Cluster.Length > 0))
            throw RpcErrors.Invalid("a heartbeat has no content, so it takes neither logs nor a cluster's name");
        var path = url.AbsolutePath.TrimEnd('/');
        if (format == AlertFormats.Ntfy && path is "")
            throw RpcErrors.Invalid("an ntfy URL must end with the topic");
        if (
            format == AlertFormats.Alertmanager
            && !path.EndsWith(AlertFormats.AlertmanagerPath, StringComparison.Ordinal)
        )
            url = new(url.GetLeftPart(UriPartial.Authority) + path + AlertFormats.AlertmanagerPath + url.Query);
        if (format == AlertFormats.Discord && path.EndsWith("/slack", StringComparison.Ordinal))
            throw RpcErrors.Invalid("leave /slack out of a Discord URL");
        return (url, format);
    }

    public static Silence SilenceOf(AddSilenceRequest request, string author, DateTimeOffset now)
    {
        var labels = request.Labels ?? new();
        string[] matchers = [labels.Alert, labels.Kind, labels.Namespace, labels.Name];
        if (request.Seconds is < 1 or > MaxSilenceDays * 86_400)
            throw RpcErrors.Invalid($"a silence lasts from 1 second to {MaxSilenceDays} days");
        if (labels.Alert.Length > 0 && !AlertNames.All.Contains(labels.Alert))
            throw RpcErrors.Invalid($"the alert must be one of {string.Join(", ", AlertNames.All)}");
        if (matchers.Append(request.Comment).Any(each => each.Length > MaxTextLength))
            throw RpcErrors.Invalid($"a name or comment has at most {MaxTextLength} characters");
        var id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('/', matchers))), 0, 5);
        return new(
            id,
            labels.Alert,
            new(labels.Kind, labels.Namespace, labels.Name),
            now.AddSeconds(request.Seconds),
            author,
            request.Comment
        );
    }
}
