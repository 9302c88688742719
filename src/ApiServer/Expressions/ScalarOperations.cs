using System.Collections.Concurrent;
using Google.Protobuf.WellKnownTypes;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>
/// Literals, arithmetic, conversions and calendars, which the Cel package evaluates one operation at a time. It does
/// not get whole expressions, because it has no cost limit, optionals or two-variable comprehensions.
/// </summary>
static class ScalarOperations
{
    static readonly Cel.CelEnvironment Package = new(null, null);
    static readonly ConcurrentDictionary<string, Cel.CelProgramDelegate> Programs = [];

    public static object? Literal(string text) => Run(() => Package.Program(text, new Dictionary<string, object?>()));

    /// <param name="operation">An expression of the arguments <c>a</c> and <c>b</c>.</param>
    public static Func<Arguments, object?> Of(string operation) =>
        arguments =>
            Run(() =>
                Programs.GetOrAdd(operation, Package.Compile)(
                    new Dictionary<string, object?> { ["a"] = Operand(arguments[0]), ["b"] = Operand(arguments[^1]) }
                )
            );

    static object? Operand(object? value) => value is Timestamp time ? time.ToDateTimeOffset() : value;

    static object? Run(Func<object?> operation)
    {
        try
        {
            return operation() switch
            {
                int number => (long)number,
                DateTimeOffset time => time.ToTimestamp(),
                TimeSpan span => span.ToDuration(),
                var other => other,
            };
        }
        catch (Exception failure) // for bad operands it throws the framework's exceptions as well as its own
        {
            throw new CelException(failure.Message);
        }
    }
}
