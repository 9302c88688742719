using Microsoft.Extensions.Logging;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>The pipeline's trail at debug level. The store's history has the author of every change.</summary>
static partial class AuditLog
{
    [LoggerMessage(2000, LogLevel.Debug, "{User} may {Access}")]
    public static partial void Authorized(this ILogger log, string user, RequestAttributes access);

    [LoggerMessage(2001, LogLevel.Debug, "{User} committed {Operations} operations: {Result}")]
    public static partial void Committed(this ILogger log, string user, int operations, string result);
}
