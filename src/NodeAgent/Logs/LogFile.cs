using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Logs;

/// <summary>
/// One file of a container's log, read record by record from its beginning; more records may come later. Opened so
/// that no link is followed and nothing but a regular file is read (CVE-2026-53489).
/// </summary>
sealed class LogFile : IDisposable
{
    // The shim cuts lines at 16 KiB; a longer record is not its work and is skipped.
    const int RecordBytes = 64 * 1024;
    const int ReadBytes = 64 * 1024;

    readonly SafeFileHandle _file;
    byte[] _buffer = [];
    long _position;
    int _start;
    int _end;
    bool _skipping;

    LogFile(SafeFileHandle file) => _file = file;

    /// <summary>Opens a log file; null when there is none.</summary>
    public static LogFile? TryOpen(string path)
    {
        var fd = Libc.Open(path, Libc.ORdonly | Libc.ONofollow | Libc.ONonblock | Libc.OCloexec, 0);
        if (fd < 0)
        {
            var errno = Marshal.GetLastPInvokeError();
            return errno == Errno.Enoent ? null : throw new SyscallException("open", errno, path);
        }

        SafeFileHandle file = new(fd, ownsHandle: true);
        if (FileKinds.IsRegular(file))
            return new LogFile(file);
        file.Dispose();
        throw new InvalidDataException($"{path} is not a regular file");
    }

    /// <summary>The next whole record; null at the present end.</summary>
    public CriLine? Next()
    {
        while (true)
        {
            var newline = _buffer.AsSpan(_start, _end - _start).IndexOf((byte)'\n');
            if (newline >= 0)
            {
                var record = _buffer.AsSpan(_start, newline).ToArray();
                _start += newline + 1;
                var skip = _skipping;
                _skipping = false;
                if (!skip && CriLine.Parse(record) is { } line)
                    return line;
            }
            else if (!Fill())
            {
                return null;
            }
        }
    }

    public long Length => RandomAccess.GetLength(_file);

    public int Read(Span<byte> buffer, long offset) => RandomAccess.Read(_file, buffer, offset);

    /// <summary>Empties it under whatever name it has now. False if it was empty.</summary>
    public bool Truncate()
    {
        if (Length == 0)
            return false;
        using var writable = File.OpenHandle($"/proc/self/fd/{_file.DangerousGetHandle()}", FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.SetLength(writable, 0);
        RandomAccess.FlushToDisk(writable);
        return true;
    }

    /// <summary>Whether both are one file, under whatever names they were opened.</summary>
    public bool IsSame(LogFile other) => FileKinds.Identity(other._file) == FileKinds.Identity(_file);

    bool Fill()
    {
        // Most are opened only to see which file they are.
        if (_buffer.Length == 0)
            _buffer = new byte[RecordBytes + ReadBytes];
        if (_end - _start > RecordBytes)
        {
            _skipping = true;
            _start = _end;
        }

        _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
        _end -= _start;
        _start = 0;
        var read = RandomAccess.Read(_file, _buffer.AsSpan(_end), _position);
        if (read == 0 && Length < _position)
        {
            (_position, _end, _skipping) = (0, 0, false); // it was purged
            return true;
        }

        _position += read;
        _end += read;
        return read > 0;
    }

    public void Dispose() => _file.Dispose();
}
