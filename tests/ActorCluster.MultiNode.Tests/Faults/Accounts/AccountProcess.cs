using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>An <see cref="AccountProgram"/> that can be killed, started again and frozen.</summary>
internal sealed class AccountProcess(Func<Process> start, Action<string?> log) : IAccountInstance
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, TaskCompletionSource<AccountReply>> _pending = [];
    private Process? _process;

    public void Start()
    {
        var process = start();
        process.OutputDataReceived += (_, line) => Receive(line.Data);
        process.ErrorDataReceived += (_, line) => log(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        lock (_gate)
        {
            _process = process;
        }
    }

    public Task<AccountReply> SendAsync(AccountRequest request)
    {
        lock (_gate)
        {
            if (_process is null)
            {
                return Task.FromResult(Lost(request.Id));
            }

            if (_process.HasExited)
            {
                return Task.FromResult(new AccountReply(request.Id, RequestOutcome.Crashed, Error: $"exit code {_process.ExitCode}"));
            }

            var reply = new TaskCompletionSource<AccountReply>(TaskCreationOptions.RunContinuationsAsynchronously);
            _pending[request.Id] = reply;
            _process.StandardInput.WriteLine(JsonSerializer.Serialize(request));
            return reply.Task;
        }
    }

    /// <summary>Waits for a reply of any kind.</summary>
    public Task WhenStartedAsync() => SendAsync(new("probe", RequestKind.Load, "nobody")).WaitAsync(TimeSpan.FromMinutes(2));

    public void Freeze() => UnixSignal.Send(_process!.Id, UnixSignal.Stop);

    public void Thaw() => UnixSignal.Send(_process!.Id, UnixSignal.Continue);

    public async Task KillAsync()
    {
        using var process = _process;
        lock (_gate)
        {
            _process = null;
        }

        process?.Kill();
        await (process?.WaitForExitAsync() ?? Task.CompletedTask);
        foreach (var id in _pending.Keys)
        {
            Complete(Lost(id));
        }
    }

    private static AccountReply Lost(string id) => new(id, RequestOutcome.Unknown, Error: "the instance was killed");

    /// <summary>A kill can cut the last line short.</summary>
    private void Receive(string? line)
    {
        if (line is [.., '}'])
        {
            Complete(JsonSerializer.Deserialize<AccountReply>(line)!);
        }
    }

    private void Complete(AccountReply reply)
    {
        if (_pending.TryRemove(reply.Id, out var waiting))
        {
            waiting.SetResult(reply);
        }
    }
}
