namespace Orchestrator.ApiMachinery.Decoding;

/// <summary>The distinct paths of the unknown or duplicate fields of one body.</summary>
sealed class ReportedPaths
{
    /// <summary>Upstream's limit. It bounds the error message and the Warning headers.</summary>
    const int MaxReports = 100;

    int _reports;

    public List<string> All { get; } = [];

    public void Add(FieldPathStack path)
    {
        if (_reports++ < MaxReports && path.ToString() is var text && !All.Contains(text))
            All.Add(text);
    }
}
