using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Compose.Files;

/// <summary>
/// The one way to the files that a Compose file names. What they hold is sent to the cluster, so nothing outside the
/// project's directories is read, also not through a symbolic link.
/// </summary>
sealed class ProjectFiles(IFileReader reader, string workingDirectory, string? home, Diagnostics diagnostics)
{
    /// <summary>For Compose and env files: the YAML reader's limit, at four bytes a character.</summary>
    public const int MaxTextBytes = 6_000_000;

    public IFileReader Reader => reader;

    /// <summary>Null unless the project's private values are stored in the cluster.</summary>
    public VariableImport? Import { get; init; }

    /// <summary>For private files, which belong in no snapshot of the folder.</summary>
    public ProjectFiles Unrecorded =>
        field ??= new(Import?.Folder ?? reader, workingDirectory, home, diagnostics) { Roots = Roots };

    List<string> Roots { get; init; } = [];

    public void Allow(string path) => Roots.Add(reader.RealPath(path));

    /// <summary>Resolves <c>~</c> and dots, but no links.</summary>
    public string Absolute(string path, string directory) =>
        SlashPath.TrimEndingDirectorySeparator(
            SlashPath.GetFullPath(
                home is not null && path is "~" or ['~', '/' or '\\', ..] ? home + path[1..] : path,
                directory
            )
        );

    /// <summary>A path as messages name it: relative if it is below the working directory.</summary>
    public string Display(string path) =>
        IsBelow(path, workingDirectory) ? SlashPath.GetRelativePath(workingDirectory, path) : path;

    public bool IsInProject(string path) =>
        reader.RealPath(path) is var real && Roots.Exists(root => IsBelow(real, root));

    /// <summary>What a path leads to; null if there is nothing.</summary>
    public FileEntry? Stat(string path) =>
        reader.Stat(reader.RealPath(path)) is { Kind: not FileKind.Link } entry ? entry : null;

    /// <summary>Whether a path may be read. If not, that is an error.</summary>
    public bool Check(string path, Place place, string key)
    {
        if (IsInProject(path))
            return true;
        var real = reader.RealPath(path);
        var link = real == path ? "" : $" leads to {real}, which";
        diagnostics.Error(
            place,
            key,
            $"{Display(path)}{link} is outside the project; allow it with --allow-path {real}"
        );
        return false;
    }

    /// <returns>Null after an error.</returns>
    public byte[]? Read(string path, int maxBytes, Place place, string key)
    {
        byte[]? content = null;
        Guard(place, key, () =>
        {
            if (!Check(path, place, key))
                return;
            var problem = Stat(path)?.Kind switch
            {
                null => "does not exist",
                FileKind.File => (content = reader.Read(path, maxBytes)) is null
                    ? $"is larger than {maxBytes:N0} bytes"
                    : null,
                _ => "is not a regular file",
            };
            if (problem is not null)
                diagnostics.Error(place, key, $"{Display(path)} {problem}");
        });
        return content;
    }

    /// <summary>Reads the file of a secret, or what the cluster has stored for it.</summary>
    /// <returns>Null after an error.</returns>
    public byte[]? ReadPrivate(string path, int maxBytes, Place place, string key)
    {
        if (Import is null)
            return Read(path, maxBytes, place, key);
        var content = Import.OfSecretFile(
            path,
            local => Unrecorded.Stat(local) is null ? null : Unrecorded.Read(local, maxBytes, place, key),
            diagnostics
        );
        if (content is null && !diagnostics.HasErrorAt(key))
            diagnostics.Error(place, key, Import.Missing(path));
        return content;
    }

    /// <returns>Null after an error.</returns>
    public string? ReadText(string path, Place place, string key) =>
        Read(path, MaxTextBytes, place, key) is { } bytes ? Decode(bytes) : null;

    /// <summary>UTF-8, or what a byte order mark says. Lines may end with CR alone.</summary>
    public static string Decode(byte[] bytes)
    {
        using StreamReader text = new(new MemoryStream(bytes));
        var read = text.ReadToEnd();
        return read.Contains('\n', StringComparison.Ordinal) ? read : read.Replace('\r', '\n');
    }

    /// <summary>Reports what the system denies as an error of the key that names the file.</summary>
    public void Guard(Place place, string key, Action read)
    {
        try
        {
            read();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            diagnostics.Error(place, key, failure.Message);
        }
    }

    public static bool IsBelow(string path, string directory) =>
        $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);
}
