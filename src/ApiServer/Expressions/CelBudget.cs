using System.Runtime.CompilerServices;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>
/// Bounds the time, memory and stack of the expressions for one object. A unit is one step, one list item or ten
/// allocated characters; the limits are Kubernetes'.
/// </summary>
public sealed class CelBudget(long total = 10_000_000)
{
    const long PerExpression = 1_000_000;

    long _spent;
    long _spentByExpression;

    /// <summary>The regular expressions whose compilation is paid for.</summary>
    internal HashSet<string> Patterns => field ??= [];

    internal void Charge(long units)
    {
        if ((_spent += units) > total)
            throw Exceeded(
                "validation failed due to running out of cost budget, no further validation rules will be run"
            );
        if ((_spentByExpression += units) > PerExpression)
            throw Exceeded("operation cancelled: actual cost limit exceeded");
        // Every recursion charges on its way down. Values and variables can nest deeper than one expression does.
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw Exceeded("operation cancelled: nested too deeply");
    }

    /// <returns>What the enclosing expression has spent: a policy's variables are evaluated in the midst of one.</returns>
    internal long BeginExpression()
    {
        (var outer, _spentByExpression) = (_spentByExpression, 0);
        return outer;
    }

    internal void EndExpression(long outer) => _spentByExpression = outer;

    static CelException Exceeded(string message) => new(message) { IsOverBudget = true };
}
