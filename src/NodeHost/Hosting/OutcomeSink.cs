using System.Globalization;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Supervision;
using Serilog.Core;
using Serilog.Events;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Hands warnings and errors to <see cref="LoggedFailures"/>.</summary>
sealed class OutcomeSink(OutcomeLog outcomes) : ILogEventSink
{
    public void Emit(LogEvent logEvent)
    {
        if (logEvent.Level >= LogEventLevel.Warning)
            LoggedFailures.Record(
                outcomes,
                logEvent.MessageTemplate.Text,
                () => logEvent.RenderMessage(CultureInfo.InvariantCulture),
                logEvent.Exception,
                (logEvent.Properties.GetValueOrDefault("Node") as ScalarValue)?.Value as string
            );
    }
}
