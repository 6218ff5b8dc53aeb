using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ActorCluster.TestSupport;

/// <summary>Sends signals to processes on Linux and macOS.</summary>
public static class UnixSignal
{
    public const int HangUp = 1;
    public const int Quit = 3;
    public const int Terminate = 15;

    public static int Continue => OperatingSystem.IsLinux() ? 18 : 19;

    public static int Stop => OperatingSystem.IsLinux() ? 19 : 17;

    /// <exception cref="InvalidOperationException">The running test has not declared "unix".</exception>
    /// <exception cref="Win32Exception">The process has ended, or belongs to another user.</exception>
    public static void Send(int pid, int signal)
    {
        ForeignProgram.Require("unix");
        SendUndeclared(pid, signal);
    }

    /// <summary>Sends SIGTERM. Windows has no such signal, so there the process and its children are killed.</summary>
    public static void TerminateOrKill(Process process)
    {
        if (OperatingSystem.IsWindows())
        {
            process.Kill(entireProcessTree: true);
        }
        else if (!process.HasExited)
        {
            SendUndeclared(process.Id, Terminate);
        }
    }

    private static void SendUndeclared(int pid, int signal)
    {
        if (Kill(pid, signal) != 0)
        {
            throw new Win32Exception($"signal {signal} to process {pid} failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int pid, int signal);
}
