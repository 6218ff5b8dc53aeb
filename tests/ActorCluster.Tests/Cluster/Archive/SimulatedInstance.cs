using ActorCluster.Archive.Handovers;
using ActorCluster.Archive.Objects;
using ActorCluster.ObjectStores;

namespace ActorCluster.Tests.Archive;

/// <summary>An instance of a <see cref="SimulatedService"/>: first a successor, and then a predecessor. Its ID is its cluster's.</summary>
internal sealed class SimulatedInstance(SimulatedService service, string id) : IHandingNode
{
    private Process _process = new(service);
    private Successor? _successor;
    private SuccessorStatus _status;
    private HashSet<int>? _restored;
    private Predecessor? _predecessor;
    private TaskCompletionSource<bool>? _upload;
    private Task<bool>? _stop;
    private bool _hasEndedSource;
    private bool _isHeld;
    private bool _isMarked;

    public string Id => id;

    public string Source { get; private set; } = "";

    /// <summary>The restored and the acknowledged writes; null until the node has started.</summary>
    public HashSet<int>? Data { get; private set; }

    public bool WasProduction { get; private set; }

    public bool IsAlive => !_process.IsDead;

    public bool IsStopping => _stop is not null;

    /// <summary>It goes on after its end, as a node that has not read the record yet.</summary>
    public bool TakesWrites => IsAlive && Data is not null && !_isHeld;

    private bool IsSealed => service.Production.Ended.Contains(id);

    public bool TryWrite(int write) => TakesWrites && Data!.Add(write);

    public void Crash() => _process.IsDead = true;

    public void Stop() => _stop ??= _predecessor?.StopAsync();

    public void RestartWithDisk()
    {
        _process = new(service);
        _predecessor = new(OpenLog(id), this);
        _upload = null;
        _stop = null;
        _isHeld = _isMarked && service.Bug != HandoverBug.RestartForgetsRelease;
    }

    /// <summary>The first call refuses writes, and the second one ends the upload.</summary>
    public void AdvanceUpload(bool succeeds)
    {
        if (_upload is not { Task.IsCompleted: false })
        {
            return;
        }

        if (!_isHeld && service.Bug != HandoverBug.UploadTakesWrites)
        {
            _isHeld = true;
            return;
        }

        if (succeeds && !IsSealed)
        {
            service.Archived[id] = [.. Data!];
        }

        _upload.SetResult(succeeds && !IsSealed);
    }

    public async Task StepAsync()
    {
        var process = _process;
        if (process.IsBusy)
        {
            return;
        }

        process.IsBusy = true;
        try
        {
            await (_predecessor is null ? SucceedAsync() : ServeAsync(_predecessor));
        }
        catch (IOException)
        {
            // A start fails with its store, or gives up. A running node tries again.
            process.IsDead |= Data is null;
        }

        process.IsBusy = false;
    }

    Task<bool> IHandingNode.UploadAsync() => (_upload = new()).Task;

    void IHandingNode.Release() => _isMarked = _isHeld = true;

    void IHandingNode.Resume() => _isMarked = _isHeld = false;

    private HandoverLog OpenLog(string cluster) => new(_process, cluster, SimulatedService.Timeout, new Clock(service));

    private async Task ServeAsync(Predecessor predecessor)
    {
        var isLastStep = _stop is { IsCompleted: true };
        await predecessor.StepAsync(default);
        if (isLastStep || (IsSealed && service.Random.Next(4) == 0))
        {
            Crash();
        }
    }

    private async Task SucceedAsync()
    {
        if (_successor is null)
        {
            Source = service.Production.Cluster;
            _successor = new(OpenLog(Source), id, Source, () => Task.FromResult(service.Production));
        }

        if (Data is not null)
        {
            Claim();
            return;
        }

        if (!_successor.HasTaken && service.CancelsStart())
        {
            await _successor.WithdrawAsync(default);
            Crash();
            return;
        }

        _status = await _successor.StepAsync(default);
        if (_status == SuccessorStatus.Outdated)
        {
            _successor = null;
        }
        else if (_status == SuccessorStatus.Taken && !_hasEndedSource)
        {
            EndSource();
        }
        else if (_status != SuccessorStatus.Waiting && _restored is null)
        {
            _restored = [.. service.Archived[Source]];
        }
        else if (_status == SuccessorStatus.Restoring)
        {
            _successor.NoteRestored();
        }
        else if (_status == SuccessorStatus.Taken)
        {
            Data = _restored;
        }
    }

    private void EndSource()
    {
        var record = service.Production;
        if (record.Cluster != Source)
        {
            throw new IOException("another cluster has become production meanwhile");
        }

        service.Production = record.IsKnown ? record with { Ended = [.. record.Ended, Source] } : record;
        _hasEndedSource = true;
    }

    private void Claim()
    {
        if (service.Production.Cluster != Source)
        {
            Crash();
            return;
        }

        service.Archived[id] = [.. Data!];
        service.Production = service.Production with { Number = 1, Cluster = id };
        WasProduction = true;
        _predecessor = new(OpenLog(id), this);
    }

    /// <summary>Each clock has an origin of its own, and no time of day.</summary>
    private sealed class Clock(SimulatedService service) : TimeProvider
    {
        private readonly TimeSpan _origin = TimeSpan.FromDays(service.Random.Next(3650));

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _origin.Ticks + (service.Now.Ticks * (service.Bug == HandoverBug.FastClock ? 10 : 1));

        public override DateTimeOffset GetUtcNow() => throw new InvalidOperationException("a handover must not read the time of day");
    }

    /// <summary>A process's way to the bucket. After a crash, its request may still arrive, but gets no response.</summary>
    private sealed class Process(SimulatedService service) : IObjectStore
    {
        public bool IsDead { get; set; }

        public bool IsBusy { get; set; }

        public string Location => service.Bucket.Location;

        public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            SendAsync(() => service.Bucket.CreateAsync(name, content, cancellation));

        public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) =>
            SendAsync(() => service.Bucket.GetAsync(name, cancellation));

        public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellation) =>
            service.Bucket.ListAsync(prefix, cancellation);

        public Task DeleteAsync(string name, CancellationToken cancellation) => throw new NotSupportedException();

        public void Dispose()
        {
        }

        private async Task<T> SendAsync<T>(Func<Task<T>> request)
        {
            ThrowIfDead();
            service.NoteNewSteps();
            var response = await request();
            ThrowIfDead();
            return response;
        }

        private void ThrowIfDead()
        {
            if (IsDead)
            {
                throw new IOException("the process has crashed");
            }
        }
    }
}
