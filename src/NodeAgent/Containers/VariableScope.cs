using System.Text;
using Orchestrator.NodeAgent.Contents;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// The variables that <c>$(NAME)</c> can refer to. Source: Kubernetes, "Define Dependent Environment Variables".
/// </summary>
sealed record VariableScope(IReadOnlyDictionary<string, string> Known)
{
    /// <summary>What execve(2) takes at most: of one string, and of all arguments and variables.</summary>
    const int MaxLength = 128 << 10,
        MaxTotal = 6 << 20;

    /// <summary>A longer reference is not looked up, or each of many unclosed ones would be read to the end.</summary>
    const int MaxNameLength = 1024;

    long _total;

    /// <summary>Replaces $(NAME) where NAME is known; $$ is a dollar.</summary>
    /// <exception cref="ContainerConfigException">No process could be started with the result.</exception>
    public string Expand(string text)
    {
        StringBuilder result = new();
        for (int i = 0, close = 0; i < text.Length; i++)
        {
            var rest = text.AsSpan(i);
            if (close >= 0 && close <= i)
                close = text.IndexOf(')', i);
            var end = rest.StartsWith("$(") ? close - i : -1;
            var value = end is > 0 and <= MaxNameLength ? Known.GetValueOrDefault(rest[2..end].ToString()) : null;
            if (rest.StartsWith("$$"))
            {
                result.Append(text[i++]);
            }
            else if (end > 0) // an unknown reference stays, with any reference inside it
            {
                result.Append(value is null ? rest[..(end + 1)] : value);
                i += end;
            }
            else
            {
                result.Append(text[i]);
            }

            if (result.Length > MaxLength)
                throw new ContainerConfigException(
                    $"\"{string.Concat(text.EnumerateRunes().Take(40))}\" expands to more than {MaxLength >> 10} KiB, the limit of a variable or argument"
                );
        }

        return Counted(result.ToString());
    }

    /// <summary>Counts a text toward the total, and returns it.</summary>
    /// <exception cref="ContainerConfigException">The total is exceeded.</exception>
    public string Counted(string text) =>
        (_total += text.Length + 1) <= MaxTotal
            ? text
            : throw new ContainerConfigException(
                $"the variables and arguments are larger than {MaxTotal >> 20} MiB in all"
            );
}
