using System.Text;

namespace Orchestrator.Compose.Syntax;

/// <summary>Splits a <c>command</c> that is written as one string, as Compose does: by quotes and backslashes only.</summary>
/// <param name="Operator">A shell operator outside of quotes. Compose drops it and all that follows.</param>
sealed record ShellWords(IReadOnlyList<string> Words, char? Operator)
{
    /// <returns>Null if a quote or parenthesis is not closed, or a backslash ends the text.</returns>
    public static ShellWords? Split(string text)
    {
        List<string> words = [];
        StringBuilder? word = null;
        char? quote = null,
            substitution = null;
        for (var i = 0; i < text.Length; i++)
        {
            var next = text[i];
            if (next == '\\' && quote != '\'')
            {
                if (++i == text.Length)
                    return null;
                (word ??= new()).Append(text[i]);
            }
            else if (next == quote)
            {
                quote = null;
            }
            else if (quote is not null)
            {
                word!.Append(next); // the opening quote began it
            }
            else if (substitution is not null)
            {
                // `...` and $(...) stay one word, and are not run.
                substitution = next == substitution ? null : substitution;
                word!.Append(next);
            }
            else if (next is '"' or '\'')
            {
                (quote, word) = (next, word ?? new());
            }
            else if (next is ' ' or '\t' or '\r' or '\n')
            {
                EndWord();
            }
            else if (next is ';' or '&' or '|' or '<' or '>')
            {
                if (next == '>' && word is { Length: > 0 } && char.IsAsciiDigit(word[0]))
                    word = null; // the descriptor of 2>file
                EndWord();
                return new(words, next);
            }
            else if (next == '(' && (word is not { Length: > 0 } || word[^1] != '$'))
            {
                return null;
            }
            else
            {
                substitution = next switch
                {
                    '`' => '`',
                    '(' => ')',
                    _ => null,
                };
                (word ??= new()).Append(next);
            }
        }

        EndWord();
        return quote is null && substitution is null ? new(words, null) : null;

        void EndWord()
        {
            if (word is not null)
                words.Add(word.ToString());
            word = null;
        }
    }
}
