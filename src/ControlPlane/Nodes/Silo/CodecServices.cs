using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Serializers;

namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>
/// The services of Orleans' codecs. In a native program the container refuses to close a generic service over a value
/// type, because that code may not be compiled. Here it is: codecs.rd.xml lists all that Orleans can ask for.
/// </summary>
/// <param name="open">The implementation of each open generic service.</param>
/// <param name="onRequest">Is told of each type that is asked for or created.</param>
sealed class CodecServices(IServiceProvider container, Dictionary<Type, Type> open, Action<Type>? onRequest)
    : IServiceProvider
{
    const string Listed = "codecs.rd.xml lists the instantiations.";

    readonly ConcurrentDictionary<Type, object> _created = new();

    /// <summary>After Orleans' own services.</summary>
    public static void AddTo(IServiceCollection services, Action<Type>? onRequest = null)
    {
        var open = services
            .Where(each => each.ServiceType.IsGenericTypeDefinition)
            .Where(each => each.ServiceType.Assembly == typeof(CodecProvider).Assembly)
            .ToDictionary(each => each.ServiceType, each => each.ImplementationType!); // only a type can implement them
        services.AddSingleton(container => new CodecProvider(
            new CodecServices(container, open, onRequest),
            container.GetRequiredService<IOptions<TypeManifestOptions>>()
        ));
    }

    public object? GetService(Type serviceType)
    {
        onRequest?.Invoke(serviceType);
        return serviceType.IsConstructedGenericType && open.ContainsKey(serviceType.GetGenericTypeDefinition())
            ? _created.GetOrAdd(serviceType, Create)
            : container.GetService(serviceType);
    }

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Listed)]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = Listed)]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Listed)]
    object Create(Type service)
    {
        var implementation = open[service.GetGenericTypeDefinition()].MakeGenericType(service.GenericTypeArguments);
        onRequest?.Invoke(implementation);
        return ActivatorUtilities.CreateInstance(this, implementation);
    }
}
