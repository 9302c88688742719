namespace Orchestrator.NodeAgent.Devices.Cdi;

/// <summary>Looks up CDI devices. Files are read for each container, because plugins write them while they allocate.</summary>
static class CdiRegistry
{
    const int MaxFileBytes = 4 << 20;

    /// <param name="directories">A later one overrides an earlier one.</param>
    /// <param name="names">As <c>vendor.example/class=name</c>.</param>
    /// <exception cref="IOException">A device is not defined, or twice in one directory.</exception>
    public static ContainerEdits Resolve(IReadOnlyList<string> directories, IEnumerable<string> names)
    {
        // A broken file matters only if a device is not found in the others.
        List<string> broken = [];
        var defined = (
            from directory in directories.Reverse().Where(Directory.Exists)
            from path in Directory.GetFiles(directory).Order(StringComparer.Ordinal)
            where Path.GetExtension(path) is ".json" or ".yaml"
            from spec in Read(path, broken)
            from device in spec.Devices
            select (directory, path, spec, device)
        ).ToLookup(each => $"{each.spec.Kind}={each.device.Name}");

        ContainerEdits edits = new();
        HashSet<string> used = [];
        foreach (var name in names.Distinct())
        {
            var found = defined[name].ToList();
            if (found is not [var first, ..])
            {
                throw new IOException(
                    $"CDI device {name} is not defined in {string.Join(" or ", directories)}{string.Concat(broken)}"
                );
            }

            if (found is [_, var second, ..] && second.directory == first.directory)
                throw new IOException($"CDI device {name} is defined in both {first.path} and {second.path}");
            if (used.Add(first.path) && first.spec.ContainerEdits is { } common)
                edits.Add(common);
            edits.Add(first.device.ContainerEdits);
        }

        return edits;
    }

    static CdiSpec[] Read(string path, List<string> broken)
    {
        try
        {
            return new FileInfo(path).Length is 0 or > MaxFileBytes
                ? throw new FormatException("it is empty or larger than 4 MiB")
                : [CdiSpec.Parse(File.ReadAllText(path))];
        }
        catch (Exception failure) when (failure is FormatException or IOException)
        {
            broken.Add($"; skipped {path}: {failure.Message}");
            return [];
        }
    }
}
