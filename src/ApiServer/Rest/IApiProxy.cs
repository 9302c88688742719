using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Access;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Serves paths that are not in the registry, or in place of it. Its requests count as long-running.</summary>
public interface IApiProxy
{
    bool Handles(string path);

    /// <summary>The request is authorized.</summary>
    Task ServeAsync(HttpContext http, Caller caller, RequestAttributes access);
}
