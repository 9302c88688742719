using System.Security.AccessControl;
using System.Security.Principal;

namespace Orchestrator.Contracts;

/// <summary>
/// Creates files and directories with a mode. On Windows, a mode for the owner alone becomes an access control list for
/// this user alone, and any other inherits the directory's.
/// </summary>
public static class FileModes
{
    const UnixFileMode GroupAndOthers = (UnixFileMode)0b111_111;

    /// <summary>A new file, open for unbuffered writing.</summary>
    public static FileStream CreateNew(string path, UnixFileMode? mode)
    {
        FileStreamOptions options = new()
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = mode;
        else if ((mode & GroupAndOthers) == 0)
            return Windows.CreatePrivateFile(path);
        return new(path, options);
    }

    public static DirectoryInfo CreateDirectory(string path, UnixFileMode mode) =>
        !OperatingSystem.IsWindows() ? Directory.CreateDirectory(path, mode)
        : (mode & GroupAndOthers) == 0 ? Windows.CreatePrivateDirectory(path)
        : Directory.CreateDirectory(path);

    // A class of its own, so that no other system loads these assemblies.
    static class Windows
    {
        public static FileStream CreatePrivateFile(string path) =>
            new FileInfo(path).Create(
                FileMode.CreateNew,
                FileSystemRights.Modify | FileSystemRights.Synchronize,
                FileShare.Read,
                bufferSize: 1,
                FileOptions.None,
                ForUser(new FileSecurity(), InheritanceFlags.None)
            );

        public static DirectoryInfo CreatePrivateDirectory(string path) =>
            ForUser(new DirectorySecurity(), InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit)
                .CreateDirectory(path);

        static T ForUser<T>(T security, InheritanceFlags inheritance)
            where T : FileSystemSecurity
        {
            using var identity = WindowsIdentity.GetCurrent();
            var user = identity.User ?? throw new IOException("an anonymous user can't own a private file");
            security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
            security.AddAccessRule(
                new(user, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow)
            );
            return security;
        }
    }
}
