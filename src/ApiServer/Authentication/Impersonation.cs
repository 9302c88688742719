using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Authentication;

/// <summary>The <c>Impersonate-</c> headers. Each part of the other identity needs the verb <c>impersonate</c>.</summary>
static class Impersonation
{
    const string ExtraPrefix = "Impersonate-Extra-";
    const string AuthenticationGroup = "authentication.k8s.io";

    /// <summary>Null if the request asks for none.</summary>
    /// <exception cref="ApiException">400, 401 or 403.</exception>
    public static Caller? Requested(ClusterState state, Caller caller, IHeaderDictionary headers)
    {
        if (!headers.Keys.Any(key => key.StartsWith("Impersonate-", StringComparison.OrdinalIgnoreCase)))
            return null;
        if (headers["Impersonate-User"] is not [{ Length: > 0 } user])
            throw ApiException.BadRequest("impersonation needs exactly one Impersonate-User header");

        List<string> groups = [.. headers["Impersonate-Group"].OfType<string>()];
        var account = user.Split(':') is ["system", "serviceaccount", { Length: > 0 } home, { Length: > 0 } name]
            ? (home, name)
            : default;
        Require(
            account.name is null
                ? new("impersonate", "", "users", "", user)
                : new("impersonate", "", "serviceaccounts", account.home, account.name)
        );
        foreach (var group in groups)
            Require(new("impersonate", "", "groups", "", group));
        var uid = headers["Impersonate-Uid"].ToString();
        if (uid.Length > 0)
            Require(new("impersonate", AuthenticationGroup, "uids", "", uid));

        Dictionary<string, string[]> extra = [];
        foreach (
            var (header, values) in headers.Where(each =>
                each.Key.StartsWith(ExtraPrefix, StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            var key = Uri.UnescapeDataString(header[ExtraPrefix.Length..].ToLowerInvariant());
            extra[key] = [.. values.OfType<string>()];
            foreach (var value in extra[key])
                Require(new("impersonate", AuthenticationGroup, "userextras", "", value, key));
        }

        if (account.name is not null && groups.Count == 0)
            groups.AddRange(Caller.ServiceAccount(account.home, account.name).Groups);
        if (user == Caller.Anonymous.Name)
            groups = [.. groups.Union(Caller.Anonymous.Groups)];
        else if (!groups.Intersect([Caller.Authenticated, .. Caller.Anonymous.Groups]).Any())
            groups.Add(Caller.Authenticated);
        return caller with { Name = user, Groups = groups, Uid = uid, Extra = extra, Impersonator = caller.Name };

        void Require(RequestAttributes access) => Authorization.Require(state, caller, access);
    }
}
