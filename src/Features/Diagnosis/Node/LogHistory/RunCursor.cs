using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>What the cursors of one search share.</summary>
/// <param name="Wants">Whether a run belongs to the search.</param>
sealed record SearchContext(
    LogStore Store,
    LineFilter Filter,
    Func<LogSource, bool> Wants,
    BlockBuffers Buffers,
    Action<LogGap> Report
)
{
    /// <summary>Those of runs that have ended. Their buffers are old by then, so a collection would be slow to free them.</summary>
    public Stack<LineScanner> SpareScanners { get; } = [];
}

/// <summary>A search's position in the files of one run. It opens a segment only when the search reaches its time.</summary>
sealed class RunCursor(SearchContext search, string @namespace) : IDisposable
{
    readonly List<Segment> _segments = [];
    readonly List<LiveLog> _live = [];
    LineScanner? _scanner;
    ILogBlocks? _file;
    Segment? _segment;
    long _reached;

    /// <summary>Null until a file of it has been opened.</summary>
    public LogSource? Source { get; private set; }

    /// <summary>No later line of this run is older. It is the next line's time if <see cref="HasLine"/>.</summary>
    public long Time => _scanner?.NextTime ?? (_file is null ? NextFileTime ?? _reached : _reached);

    public bool HasLine => _scanner?.NextTime is not null;

    long? NextFileTime => IsSegmentNext ? _segments[0].First : _live.FirstOrDefault()?.First;

    bool IsSegmentNext => _segments.Count > 0 && (_live.Count == 0 || _segments[0].First <= _live[0].First);

    public void Add(Segment segment) =>
        _segments.Insert(_segments.FindLastIndex(each => each.First <= segment.First) + 1, segment);

    /// <param name="files">Oldest first. The cursor disposes of them.</param>
    public void Add(LogSource source, IEnumerable<LiveLog> files)
    {
        SetSource(source);
        _live.AddRange(files);
    }

    public LogEntry Take() => _scanner?.Take() ?? throw new InvalidOperationException("the cursor has no line");

    /// <summary>Reads one block or opens one file. False at the end of the run.</summary>
    public bool Advance()
    {
        try
        {
            if (_file is not null)
                ReadBlock(_file);
            else if (NextFileTime is not null)
                OpenNext();
            else
            {
                _scanner?.Finish();
                return HasLine;
            }
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException)
        {
            ReportDamage(_reached, _segment?.Last ?? 0, failure);
            Close();
        }

        return true;
    }

    public void Dispose()
    {
        Close();
        _live.ForEach(each => each.Dispose());
        _live.Clear();
        _segments.Clear();
        if (_scanner is { IsEmpty: true })
            search.SpareScanners.Push(_scanner);
        _scanner = null;
    }

    void OpenNext()
    {
        _reached = Time;
        if (!IsSegmentNext)
        {
            _file = _live[0];
            _segment = null;
            _live.RemoveAt(0);
            return;
        }

        var segment = _segments[0];
        _segments.RemoveAt(0);
        _segment = segment;
        var file = SegmentFile.TryOpen(search.Store.PathOf(@namespace, segment));
        _file = file;
        if (file is null)
            Report(
                LogGap.Types.Reason.NotSaved,
                segment.First,
                segment.Last,
                "their file was deleted during the search, or by hand"
            );
        else if (search.Wants(file.Source))
            SetSource(file.Source);
        else if (Source is null)
            Dispose();
    }

    void ReadBlock(ILogBlocks file)
    {
        if (file.Next(search.Buffers) is not { } block)
        {
            Close();
            return;
        }

        _reached = block.Last;
        if (!search.Filter.Overlaps(block.First, block.Last))
            return;
        try
        {
            _scanner ??= search.SpareScanners.TryPop(out var spare) ? spare : new(search.Filter);
            _scanner.Scan(block, file.Read(search.Buffers), search.Buffers);
        }
        catch (InvalidDataException failure)
        {
            ReportDamage(block.First, block.Last, failure);
        }
    }

    // Without the labels, since each batch repeats its sources.
    void SetSource(LogSource source)
    {
        if (Source is not null)
            return;
        Source = source.Clone();
        Source.Labels.Clear();
    }

    void ReportDamage(long first, long last, Exception failure) =>
        Report(
            LogGap.Types.Reason.Damaged,
            first,
            last,
            (Source is null ? "" : $"pod {Source.Pod}: ") + failure.Message
        );

    void Report(LogGap.Types.Reason reason, long first, long last, string detail) =>
        search.Report(
            new()
            {
                Reason = reason,
                FromMilliseconds = LogStore.MillisecondsOf(first),
                ToMilliseconds = LogStore.MillisecondsOf(last),
                Detail = detail,
            }
        );

    void Close()
    {
        _file?.Dispose();
        _file = null;
    }
}
