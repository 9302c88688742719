using Orchestrator.Model.Services;

namespace Orchestrator.Reconcile.Services;

/// <summary>Endpoints with the same ports: the content of a slice, or of a subset of an Endpoints object.</summary>
sealed record EndpointGroup(IReadOnlyList<EndpointPort> Ports, IReadOnlyList<Endpoint> Endpoints);
