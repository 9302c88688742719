using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeHost.Edge;

/// <summary>Passes file descriptors over a Unix socket, attached to one byte. Source: unix(7), SCM_RIGHTS; cmsg(3).</summary>
static class DescriptorPassing
{
    /// <summary>Four listeners are passed at most today; the rest is for later releases.</summary>
    const int MaxDescriptors = 32;

    /// <summary>struct cmsghdr as 32-bit words: two for the length, then level and type.</summary>
    const int HeaderWords = 4;

    const int SolSocket = 1,
        ScmRights = 1,
        MsgNosignal = 0x4000,
        MsgCmsgCloexec = 0x40000000;

    public static unsafe void Send(Socket socket, IReadOnlyList<SafeHandle> descriptors)
    {
        var bytes = (HeaderWords + descriptors.Count) * sizeof(int);
        int[] control = [bytes, 0, SolSocket, ScmRights, .. descriptors.Select(each => (int)each.DangerousGetHandle())];
        byte payload = 0;
        Libc.IoVector vector = new() { Base = &payload, Length = 1 };
        fixed (int* words = control)
        {
            Libc.MessageHeader message = new()
            {
                Vectors = &vector,
                VectorCount = 1,
                Control = words,
                ControlLength = descriptors.Count > 0 ? (nuint)bytes : 0,
            };
            Libc.Check(Libc.Sendmsg(socket.SafeHandle, ref message, MsgNosignal), "sendmsg to orchd");
        }
    }

    /// <returns>Null if the peer closed the connection instead.</returns>
    public static async Task<SafeFileHandle[]?> ReceiveAsync(Socket socket, CancellationToken cancel) =>
        await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, cancel) > 0 ? Receive(socket) : null;

    static unsafe SafeFileHandle[] Receive(Socket socket)
    {
        var control = new int[HeaderWords + MaxDescriptors];
        byte payload = 0;
        Libc.IoVector vector = new() { Base = &payload, Length = 1 };
        fixed (int* words = control)
        {
            Libc.MessageHeader message = new()
            {
                Vectors = &vector,
                VectorCount = 1,
                Control = words,
                ControlLength = (nuint)control.Length * sizeof(int),
            };
            Libc.Check(Libc.Recvmsg(socket.SafeHandle, ref message, MsgCmsgCloexec), "recvmsg from the edge process");
            if (message.ControlLength == 0)
                return [];
        }

        return
        [
            .. control[HeaderWords..(control[0] / sizeof(int))]
                .Select(each => new SafeFileHandle(each, ownsHandle: true)),
        ];
    }
}
