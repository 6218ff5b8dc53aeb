using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas.Calls;

/// <summary>
/// The actions in C# that run in this process and have a compensation. A method that ignores its token outlives its attempt, its saga's
/// actor and this node's leadership. Safe for use by many threads at once.
/// </summary>
internal sealed class RunningActions
{
    private const int MaxLateOutputs = 1024;
    private const int MaxLateCharacters = 4 << 20;

    /// <summary>Half of the silence after which <see cref="LateActions"/> gives a member up.</summary>
    private const long MaxUnaskedMs = 5000;

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, int> _calls = [];
    private readonly OrderedDictionary<ulong, string> _lateOutputs = [];
    private (long FirstUnixMs, long LastUnixMs) _questions;

    /// <summary>The same for all attempts at the step that a saga is at, and at every node.</summary>
    public static ulong IdOf(SagaState saga) => StableId.Of(Encoding.UTF8.GetBytes($"{saga.Id}/{saga.Step}@{saga.StartedUnixMs}"));

    /// <summary>Answers a leader's question.</summary>
    public ulong[] Ids(DateTimeOffset at)
    {
        var now = at.ToUnixTimeMilliseconds();
        lock (_gate)
        {
            _questions = (now - _questions.LastUnixMs < MaxUnaskedMs ? _questions.FirstUnixMs : now, now);
            return [.. _calls.Keys];
        }
    }

    /// <summary>Whether a leader has kept asking for <see cref="Ids"/> throughout this time.</summary>
    public bool WasWatched(long fromUnixMs, long toUnixMs)
    {
        lock (_gate)
        {
            return _questions.FirstUnixMs <= fromUnixMs && toUnixMs - _questions.LastUnixMs < MaxUnaskedMs;
        }
    }

    public bool Contains(ulong id)
    {
        lock (_gate)
        {
            return _calls.ContainsKey(id);
        }
    }

    /// <summary>What an action has returned after its attempt was over; null if that is not known.</summary>
    public string? LateOutputOf(ulong id)
    {
        lock (_gate)
        {
            return _lateOutputs.GetValueOrDefault(id);
        }
    }

    /// <summary>Counts a call until it returns. <paramref name="attempt"/> is canceled when its saga stops waiting for it.</summary>
    public async Task<string> TrackAsync(ulong id, Task<string> call, CancellationToken attempt)
    {
        Count(id, 1);
        try
        {
            var output = await call;
            if (attempt.IsCancellationRequested)
            {
                Keep(id, output);
            }

            return output;
        }
        finally
        {
            Count(id, -1);
        }
    }

    private void Count(ulong id, int change)
    {
        lock (_gate)
        {
            if ((_calls[id] = _calls.GetValueOrDefault(id) + change) == 0)
            {
                _calls.Remove(id);
            }
        }
    }

    private void Keep(ulong id, string output)
    {
        lock (_gate)
        {
            _lateOutputs[id] = output;
            while (_lateOutputs.Count > MaxLateOutputs || _lateOutputs.Values.Sum(each => (long)each.Length) > MaxLateCharacters)
            {
                _lateOutputs.RemoveAt(0);
            }
        }
    }
}
