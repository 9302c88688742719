using System.Text;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// The variables that <c>$(NAME)</c> can refer to. Source: Kubernetes, "Define Dependent Environment Variables".
/// </summary>
/// <param name="AsKubelet">
/// An unknown reference stays as it is up to its first parenthesis, with any reference inside it.
/// </param>
sealed record VariableScope(IReadOnlyDictionary<string, string> Known, bool AsKubelet = false)
{
    /// <summary>Replaces $(NAME) where NAME is known; $$ is a dollar.</summary>
    public string Expand(string text)
    {
        StringBuilder result = new();
        for (var i = 0; i < text.Length; i++)
        {
            var rest = text.AsSpan(i);
            if (rest.StartsWith("$$"))
            {
                result.Append(text[i++]);
            }
            else if (
                rest.StartsWith("$(")
                && rest.IndexOf(')') is > 0 and var end
                && (Known.TryGetValue(rest[2..end].ToString(), out var value) || AsKubelet)
            )
            {
                result.Append(value is null ? rest[..(end + 1)] : value);
                i += end;
            }
            else
            {
                result.Append(text[i]);
            }
        }

        return result.ToString();
    }
}
