using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static ActorCluster.Client.Messages.InstanceReport;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// Tells the cluster how this instance does. One loop checks the parts, and another sends the latest result. So a check that hangs cannot
/// make a living instance look silent. Both use real time, as the nodes do when they measure silence. Thread-safe.
/// </summary>
internal sealed class InstanceReporter : IDisposable
{
    public const string LogCategory = "ActorCluster.Service";

    /// <summary>Checking the consumers of many spaces must take only a small share of the time.</summary>
    private const int PausePerCheck = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestCheckPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(3);

    /// <summary>One lost report must not move a table to another version.</summary>
    private static readonly TimeSpan VersionsLifetime = TimeSpan.FromSeconds(15);

    private static readonly string Release =
        typeof(InstanceReporter).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    private static readonly InstanceAccepted NothingAccepted = new([], []);

    /// <summary>A canceled report could arrive after the last one, and make a stopped instance count as running.</summary>
    private static readonly TimeSpan SendingGrace = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _stopSending = new();
    private readonly ConcurrentDictionary<VersionOffer, bool> _offers = [];
    private readonly ServiceIdentity _identity;
    private readonly Lazy<List<IHostedWork>> _work;
    private readonly ClusterCalls? _calls;
    private readonly string? _space;
    private readonly ILogger _log;
    private volatile InstanceAccepted _accepted = NothingAccepted;
    private volatile IReadOnlyList<WorkPart> _parts = [];
    private volatile InstanceStage _stage;
    private volatile TableVersion[] _otherVersions = [];
    private long _acceptedAt;
    private Task? _reporting;
    private string? _failureCode;

    public InstanceReporter(ServiceIdentity identity, IServiceProvider services, ILoggerFactory loggers)
    {
        var cluster = HostCluster.In(services)
            ?? throw new InvalidOperationException("a service needs a cluster: call AddActorCluster() or AddActorClusterClient()");
        _identity = identity;
        _work = new(() => [.. services.GetServices<IHostedWork>()]);
        _log = loggers.CreateLogger(LogCategory);

        var calls = cluster.Client?.Calls;
        if (calls is null)
        {
            _log.LogWarning(
                "Service {Service} claims no names and sends no reports, because its IActorCluster is a mock, or wraps another client "
                + "than that of AddActorCluster or AddActorClusterClient",
                identity.Name);
        }

        // A report names no space in its header, so it wakes none.
        _calls = calls?.InSpace(null).WithOwnChoice().WithTimeout(AttemptTimeout);
        _space = calls?.OwnSpace;
    }

    public InstanceStage Stage => _stage;

    /// <summary>The result of the latest check.</summary>
    public IReadOnlyList<WorkPart> Parts => _parts;

    /// <inheritdoc cref="InstanceAccepted.Expired"/>
    public IReadOnlyList<string> ExpiredInstances => _accepted.Expired;

    /// <inheritdoc cref="InstanceAccepted.IsPaused"/>
    public bool IsPaused => _accepted.IsPaused;

    /// <inheritdoc cref="InstanceAccepted.Versions"/>
    public IReadOnlyList<TableVersion> OtherVersions => KnowsOtherVersions ? _otherVersions : [];

    /// <summary>Whether the cluster has answered a recent report. With a mock there are no reports, and no other instances.</summary>
    public bool KnowsOtherVersions =>
        _calls is null || (Volatile.Read(ref _acceptedAt) is > 0 and var at && Stopwatch.GetElapsedTime(at) < VersionsLifetime);

    /// <summary>Adds a table's version to each report, until the result is disposed of.</summary>
    public IDisposable Offer(Func<TableVersion> version)
    {
        var offer = new VersionOffer(this, version);
        _offers[offer] = true;
        return offer;
    }

    /// <summary>Whether the nodes get a table's report within this one, so that the table need not send its own.</summary>
    public bool Carries(string tableId) => _accepted.Tables.Contains(tableId);

    public void Start()
    {
        _stage = InstanceStage.Running;
        _reporting = Task.Run(RunAsync, CancellationToken.None);
    }

    public void BeginStop() => _stage = InstanceStage.Stopping;

    /// <summary>The last report removes the instance. If that is lost, the nodes see the instance fall silent.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _stopSending.CancelAfter(SendingGrace);
        _stage = InstanceStage.Stopped;
        if (Interlocked.Exchange(ref _reporting, null) is { } reporting)
        {
            await reporting.ConfigureAwait(false);
            using var timeout = new CancellationTokenSource(Interval);
            await SendAsync(timeout.Token).ConfigureAwait(false);
        }
    }

    /// <summary>A host can be disposed of without a stop.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _stopSending.Cancel();
    }

    private static PartReport WorstOf(IEnumerable<WorkPart> results)
    {
        var part = results.MaxBy(each => each.Problem is { IsTakeover: true } ? ProblemCause.Check : each.Problem?.Cause)!;
        var report = new PartReport(Json.WordOf(part.Kind), Cut(part.Name, MaxNameLength));
        if (part.Problem is not { } problem)
        {
            return report;
        }

        var text = part.Subject == part.Name ? problem.Text : $"{part.Subject}: {problem.Text}";
        return report with
        {
            Cause = Json.WordOf(problem.Cause),
            Problem = Cut(text, MaxProblemLength),
            IsTakenOver = problem.IsTakeover ? true : null,
        };
    }

    private async Task RunAsync()
    {
        Activity.Current = null;

        // The first report should not call an instance healthy that has not been checked.
        var first = CheckAsync();
        await first.WaitAsync(Interval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(CheckRegularlyAsync(first), SendRegularlyAsync()).ConfigureAwait(false);
    }

    private async Task CheckRegularlyAsync(Task first)
    {
        await first.ConfigureAwait(false);
        for (var pause = Interval; await PauseAsync(pause).ConfigureAwait(false);)
        {
            var began = Stopwatch.GetTimestamp();
            await CheckAsync().ConfigureAwait(false);
            pause = new(Math.Clamp(PausePerCheck * Stopwatch.GetElapsedTime(began).Ticks, Interval.Ticks, LongestCheckPause.Ticks));
        }
    }

    private async Task SendRegularlyAsync()
    {
        do
        {
            await SendAsync(_stopSending.Token).ConfigureAwait(false);
        }
        while (await PauseAsync(Interval).ConfigureAwait(false));
    }

    /// <returns>False once the reporter has stopped.</returns>
    private async Task<bool> PauseAsync(TimeSpan pause)
    {
        await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !_stop.IsCancellationRequested;
    }

    private async Task CheckAsync()
    {
        try
        {
            var results = await Task.WhenAll(_work.Value.Select(each => each.CheckAsync(_stop.Token))).ConfigureAwait(false);
            _parts = [.. results.SelectMany(parts => parts)];
        }
        catch (Exception cause)
        {
            var level = _stop.IsCancellationRequested ? LogLevel.Debug : LogLevel.Error;
            _log.Log(level, cause, "Service {Service} cannot check its work, and reports the previous result", _identity.Name);
        }
    }

    private async Task SendAsync(CancellationToken cancellation)
    {
        if (_calls is null)
        {
            return;
        }

        try
        {
            // A report changes no stored data after the service's first, so it is repeated as a read is.
            var path = $"{ServiceList.Path}/{_identity.Name}/instances/{_identity.Instance}";
            var request = new ApiRequest(HttpMethod.Put, path, Json.Lenient(Compose()));
            _accepted = (await _calls.SendAsync(request, Repetition.Read, cancellation).ConfigureAwait(false)).Read<InstanceAccepted>();
            _otherVersions = _accepted.Versions ?? [];
            Volatile.Write(ref _acceptedAt, Stopwatch.GetTimestamp());
            _failureCode = null;
        }
        catch (Exception cause)
        {
            _accepted = NothingAccepted;
            NoteFailure(cause, isStop: cancellation.IsCancellationRequested);
        }
    }

    private InstanceReport Compose()
    {
        var parts = _parts.GroupBy(part => (part.Kind, part.Name)).Select(WorstOf).OrderBy(part => part.Cause is null).Take(MaxParts);
        var tables = _stage == InstanceStage.Stopped ? [] : _work.Value.SelectMany(each => each.Tables).Take(MaxTables);
        return new(
            Json.WordOf(_stage), Cut(_identity.Options.Build, MaxNameLength), Release, [.. parts],
            _identity.SilenceTimeoutMs, _space, [.. tables], [.. _offers.Keys.Take(MaxVersions).Select(offer => offer.Version)],
            _identity.Options.MinInstances > 1 ? _identity.Options.MinInstances : null,
            _work.Value.OfType<ServiceContract>().FirstOrDefault()?.TopicsId)
        {
            Defaults = $"0.{_identity.Defaults.Stored}",
        };
    }

    private void NoteFailure(Exception cause, bool isStop)
    {
        var code = (cause as ActorClusterException)?.Code ?? ErrorCodes.Internal;
        var level = isStop || code == _failureCode ? LogLevel.Debug : LogLevel.Warning;
        _log.Log(level, "The cluster has not taken the report of service {Service}: {Reason}", _identity.Name, cause.Message);
        _failureCode = code;
    }

    private sealed class VersionOffer(InstanceReporter reporter, Func<TableVersion> version) : IDisposable
    {
        public TableVersion Version => version();

        public void Dispose() => reporter._offers.TryRemove(this, out _);
    }
}
