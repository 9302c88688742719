using System.Text.RegularExpressions;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Dockerfiles.Syntax;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>Plans COPY and ADD.</summary>
/// <param name="sourceOf">Finds the stage or image that <c>--from</c> names.</param>
sealed partial class CopyInstruction(StageScope scope, Func<string, Source> sourceOf)
{
    public CopyStep Plan(Instruction written)
    {
        if (written.Flag("keep-git-dir") is not null)
            throw GitIsUnsupported();
        var copy = written with { Flags = [.. written.Flags.Select(flag => (flag.Name, scope.Expand(flag.Value)))] };
        if (!copy.IsJson && Heredoc.FromWord(copy.Arguments[^1]) is not null)
            throw new InstructionException($"{copy.Keyword} needs a destination after its heredoc");
        var destination = scope.Expand(copy.Arguments[^1]);
        Queue<Heredoc> heredocs = new(copy.Heredocs);
        List<CopyInput> inputs =
        [
            .. copy
                .Arguments.SkipLast(1)
                .Select(word =>
                    Heredoc.FromWord(word) is not null && heredocs.TryDequeue(out var heredoc)
                        ? Inline(heredoc)
                        : Input(copy, scope.Expand(word))
                ),
        ];
        if (copy.Flag("checksum") is not null && inputs is not [CopyInput.Download])
            throw new InstructionException("--checksum needs exactly one source, which is a URL");
        CopyStep step = new(copy.Line, copy.Text)
        {
            From = copy.Flag("from") is { } from ? sourceOf(from) : new Source.Context(),
            Inputs = inputs,
            Destination = scope.Resolve(destination),
            IntoDirectory = PosixPath.Name(destination) is "" or "." or "..",
            Excluded = PathFilter.Of(copy.AllFlags("exclude")),
            Chown = copy.Flag("chown") is { Length: > 0 } owner ? owner : null,
            Chmod = copy.Flag("chmod") is { Length: > 0 } mode ? new ModeChange(mode) : null,
            // BuildKit drops --link in this case too, so such a step follows links in the destination.
            Link = copy.Flag("link") == "true" && copy.Flag("chmod") is null or "",
            Definition = [],
        };
        return step with
        {
            Definition =
            [
                $"{copy.Keyword} {step.IntoDirectory} {step.Destination}",
                .. copy.Flags.Where(flag => flag.Name != "from").Select(flag => $"--{flag.Name}={flag.Value}"),
                .. inputs.Select(input =>
                    input switch
                    {
                        CopyInput.Files files => $"files {files.Written}",
                        CopyInput.Download download => $"download {download.Url.AbsoluteUri}",
                        CopyInput.Inline inline => $"inline {inline.Name}\n{inline.Content}",
                        _ => throw new System.Diagnostics.UnreachableException(),
                    }
                ),
            ],
        };
    }

    CopyInput.Inline Inline(Heredoc heredoc) =>
        new(
            PosixPath.Name(PosixPath.Clean(heredoc.Name)),
            heredoc.Expands ? scope.ExpandHeredoc(heredoc.Content) : heredoc.Content
        );

    static CopyInput Input(Instruction copy, string source)
    {
        if (GitPattern().IsMatch(source))
            throw GitIsUnsupported();
        if (
            source.StartsWith("http://", StringComparison.Ordinal)
            || source.StartsWith("https://", StringComparison.Ordinal)
        )
            return Download(copy, source);
        var unpacks = copy.Keyword == "ADD" && copy.Flag("unpack") != "false";
        if (copy.Flag("parents") == "true")
        {
            // "/./" marks where the kept part of the path begins.
            var (root, kept) = source.Split("/./", 2) is [var before, var after] ? (before, after) : ("", source);
            var pattern = PosixPath.Clean(kept) is { Length: > 0 } clean ? clean : "**";
            return new CopyInput.Files(
                source,
                PosixPath.Clean(root),
                Glob.ForPath(pattern),
                KeepsParents: true,
                unpacks
            );
        }

        var names = PosixPath.Clean(source).Split('/');
        var plain = names.TakeWhile(name => !Glob.HasWildcards(name)).Count();
        var wildcards = string.Join('/', names[plain..]);
        // Without --parents, "**" matches within one name, like "*".
        var glob = wildcards.Length == 0 ? null : Glob.ForPath(Stars().Replace(wildcards, "*"));
        return new CopyInput.Files(source, string.Join('/', names[..plain]), glob, KeepsParents: false, unpacks);
    }

    static CopyInput.Download Download(Instruction copy, string source)
    {
        if (copy.Keyword != "ADD")
            throw new InstructionException("COPY can't download a URL; use ADD");
        if (!Uri.TryCreate(source, UriKind.Absolute, out var url))
            throw new InstructionException($"\"{source}\" is not a URL");
        var checksum = copy.Flag("checksum");
        if (checksum is not null && !ChecksumPattern().IsMatch(checksum))
            throw new InstructionException(
                "--checksum takes sha256:, sha384: or sha512: and the hash in lower-case hexadecimal"
            );
        return new(url, checksum, copy.Flag("unpack") == "true");
    }

    static InstructionException GitIsUnsupported() =>
        new("a Git repository as a source is not supported; clone it in a RUN step");

    [GeneratedRegex(@"\A(git@[^/]+:|git://|ssh://|https?://[^#?]*\.git([#?]|\z))")]
    private static partial Regex GitPattern();

    [GeneratedRegex(@"\A(sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128})\z")]
    private static partial Regex ChecksumPattern();

    [GeneratedRegex(@"\*{2,}")]
    private static partial Regex Stars();
}
