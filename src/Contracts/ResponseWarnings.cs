using Grpc.Core;

namespace Orchestrator.Contracts;

/// <summary>Warnings for people that come with a successful response, as trailers, which older clients ignore.</summary>
public static class ResponseWarnings
{
    public const string Trailer = "warning";

    /// <summary>Awaits a call's response and passes on each of its warnings.</summary>
    /// <param name="warn">Null drops them.</param>
    public static async Task<T> WithWarningsAsync<T>(this AsyncUnaryCall<T> call, Action<string>? warn)
    {
        using (call)
        {
            var response = await call.ResponseAsync;
            foreach (var warning in call.GetTrailers().GetAll(Trailer))
                warn?.Invoke(warning.Value);
            return response;
        }
    }
}
