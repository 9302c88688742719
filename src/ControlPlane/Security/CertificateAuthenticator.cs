using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ControlPlane.Security;

/// <summary>Takes the identity from the client certificate that was verified when the connection was made.</summary>
sealed class CertificateAuthenticator(Gate gate) : IAuthenticator
{
    public Identity? Authenticate(HttpContext request) =>
        request.Features.Get<IConnectionItemsFeature>()?.Items.TryGetValue(Doors.IdentityItem, out var item) is true
        && item is Identity identity
        && !gate.IsRemoved(identity)
            ? identity
            : null;
}
