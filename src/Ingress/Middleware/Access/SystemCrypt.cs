using System.Runtime.InteropServices;
using System.Text;

namespace Orchestrator.Ingress.Middleware.Access;

/// <summary>bcrypt, SHA-crypt, md5crypt and DES, by the system's libxcrypt.</summary>
sealed class SystemCrypt(nint export)
{
    readonly CryptRn _crypt = Marshal.GetDelegateForFunctionPointer<CryptRn>(export);

    delegate nint CryptRn(byte[] password, byte[] setting, [Out] byte[] data, int size);

    /// <summary>Null without the library. RHEL 9 has only the second by default.</summary>
    public static SystemCrypt? Installed { get; } = Load("libcrypt.so.1", "libcrypt.so.2");

    public static SystemCrypt? Load(params string[] names)
    {
        foreach (var name in names)
        {
            if (
                NativeLibrary.TryLoad(name, out var library)
                && NativeLibrary.TryGetExport(library, "crypt_rn", out var found)
            )
                return new(found);
        }

        return null;
    }

    /// <summary>Null if the library does not know the hash.</summary>
    public byte[]? Hash(byte[] password, string setting)
    {
        const int DataBytes = 32768; // sizeof(struct crypt_data), whose first member is the output
        var data = new byte[DataBytes];
        return _crypt([.. password, 0], Encoding.UTF8.GetBytes(setting + '\0'), data, DataBytes) == 0
            ? null
            : data[..Array.IndexOf(data, (byte)0)];
    }
}
