using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Client.Hosting.Checks;

/// <summary>Runs the <see cref="CheckedPart"/>s of a host that has not started in each of their spaces, and prints the results.</summary>
internal sealed class CheckCommand(IServiceProvider services, TextWriter output, TextWriter progress)
{
    private const string Startup = "startup";

    private readonly List<CheckResult> _results = [];

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        CheckOptions options = new();
        await TryAsync("check", space: null, async () =>
        {
            options = CheckOptions.Parse(args);
            await CheckAsync(Connect(options.Cluster), options.Sample, cancellation).ConfigureAwait(false);
        }, cancellation).ConfigureAwait(false);
        var fails = Has(CheckOutcome.Break) || (options.FailsOnChange && Has(CheckOutcome.Change));
        var exitCode = fails ? 1 : (Has(CheckOutcome.Error) ? 2 : 0);
        Print(options, exitCode);
        if (options.JsonPath is { } path)
        {
            var results = _results.Select(each =>
                new { each.Subject, each.Space, Outcome = Json.WordOf(each.Outcome), each.Message, each.Count, each.Examples });
            var json = JsonSerializer.Serialize(new { exitCode, options.Sample, results }, JsonSerializerOptions.Web);
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            await File.WriteAllTextAsync(path, json, cancellation).ConfigureAwait(false);
        }

        return exitCode;
    }

    private static string NameOf(CheckResult result) => result.Space is null ? result.Subject : $"{result.Subject}@{result.Space}";

    private bool Has(CheckOutcome outcome) => _results.Exists(each => each.Outcome == outcome);

    private ActorClusterClient Connect(string? connection)
    {
        var embedded = services.GetService<EmbeddedCluster>();
        var settings = ClientConfiguration.OfHost(services.GetService<IConfiguration>()).Add(connection);
        if (embedded is not null && !settings.HasEndpoints)
        {
            throw new InvalidOperationException("a check starts no embedded node: name the running ones, as in --cluster n1:2379");
        }

        ActorClusterClient? other = null;
        if (embedded is not null || connection is not null)
        {
            var json = embedded is null ? services.GetService<ClientJson>()?.Options : embedded.Json;
            other = new(settings.ToOptions(json, services.GetService<ClientSpace>()?.Name).ToCalls() with { FollowsScope = true });
            services.GetRequiredService<CheckedCluster>().Client = other;
        }

        if (HostCluster.In(services)?.Client is { } client && client == (other ?? client))
        {
            return client;
        }

        other?.Dispose();
        throw new InvalidOperationException("a check needs AddActorCluster or AddActorClusterClient, and must resolve IActorCluster first");
    }

    private async Task CheckAsync(ActorClusterClient cluster, int? sample, CancellationToken cancellation)
    {
        // With a mistake in the declarations, every stream would only repeat it.
        if (await FindPartsAsync().ConfigureAwait(false) is not { } parts)
        {
            return;
        }

        var ofCluster = parts.FindAll(part => part.Stage == CheckStage.Format);
        parts.RemoveAll(ofCluster.Contains);
        var build = await CheckedBuild.OfAsync(services, cluster).ConfigureAwait(false);
        if (parts.Count == 0 && !(build.ComparesContracts && build.Contract.Roots.Count > 0))
        {
            throw new InvalidOperationException("the host registers no aggregate, table, projection, handler or workflow");
        }

        if (build.ComparesContracts)
        {
            await RunOnceAsync("contract", build.CompareAsync).ConfigureAwait(false);
        }

        var own = cluster.Calls.OwnSpace ?? SpaceScope.Default;
        List<string?> spaces = [null];
        foreach (var pattern in parts.Select(part => part.Spaces).OfType<SpacePattern>().DistinctBy(each => $"{each}"))
        {
            var list = await cluster.Calls.InSpace(null).GetAsync($"{UsableSpaces.Path}?match={pattern}&known=", cancellation)
                .ConfigureAwait(false);
            var names = (list.Read<UsableSpaces>().Spaces ?? []).Select(space => space.Name).ToList();
            spaces.AddRange(names.Where(name => name != own).Except(spaces));
            foreach (var missing in pattern.Names.Except(names))
            {
                _results.Add(new("check", missing, CheckOutcome.Error, "the space does not exist, or the user cannot read it", 0, []));
            }
        }

        foreach (var space in spaces)
        {
            var served = parts.FindAll(part => part.Spaces?.Matches(space ?? own) ?? (space is null || IsAggregate(part)));

            // A service that serves only named spaces may have no permission in its own.
            var isUnused = space is null && served.Count < parts.Count && served.TrueForAll(IsAggregate);
            var run = new CheckRun(cluster, space, sample, progress, cancellation) { Build = build };
            foreach (var part in isUnused ? [] : served)
            {
                using var scope = SpaceScope.Replace(space ?? (part.Spaces is null ? null : own));
                await TryAsync(part.Subject, space, () => part.RunAsync(run), cancellation).ConfigureAwait(false);
            }

            if (!isUnused && build.Service is { } service)
            {
                using var scope = SpaceScope.Replace(space ?? (served.Exists(part => part.Spaces is not null) ? own : null));
                await TryAsync(NameCheck.Subject, space, new NameCheck(run, service).RunAsync, cancellation).ConfigureAwait(false);
            }

            _results.AddRange(run.Results);
        }

        foreach (var part in ofCluster)
        {
            await RunOnceAsync(part.Subject, part.RunAsync).ConfigureAwait(false);
        }

        await ValidateHostedWorkAsync().ConfigureAwait(false);

        async Task RunOnceAsync(string subject, Func<CheckRun, Task> check)
        {
            var run = new CheckRun(cluster, space: null, sample, progress, cancellation) { Build = build };
            await TryAsync(subject, space: null, () => check(run), cancellation).ConfigureAwait(false);
            _results.AddRange(run.Results);
        }

        static bool IsAggregate(CheckedPart part) => part.Stage == CheckStage.Aggregates;
    }

    /// <returns>Null if the host would not start.</returns>
    private async Task<List<CheckedPart>?> FindPartsAsync()
    {
        try
        {
            await HostValidation.ValidateOptionsAsync(services).ConfigureAwait(false);
            await HostValidation.ValidateRegistrationsAsync(services).ConfigureAwait(false);
            return CheckedPart.AllOf(services);
        }
        catch (Exception mistake) when (mistake is InvalidOperationException or OptionsValidationException or AggregateException)
        {
            AddFailedStart(mistake);
            return null;
        }
    }

    /// <summary>This comes last, because a host that serves tenants then refuses the check's calls in its own space.</summary>
    private async Task ValidateHostedWorkAsync()
    {
        // A part may have found the same mistake.
        if (_results.Exists(each => each.Subject == Startup))
        {
            return;
        }

        try
        {
            await HostValidation.ValidateHostedWorkAsync(services).ConfigureAwait(false);
        }
        catch (InvalidOperationException mistake)
        {
            AddFailedStart(mistake);
        }
    }

    private void AddFailedStart(Exception mistake) =>
        _results.Add(new(Startup, Space: null, CheckOutcome.Break, $"the service would not start: {mistake.Message}", 0, []));

    /// <summary>A part that fails leaves the others to run. The application's code and its database can throw anything.</summary>
    private async Task TryAsync(string subject, string? space, Func<Task> check, CancellationToken cancellation)
    {
        try
        {
            await check().ConfigureAwait(false);
        }
        catch (Exception cause) when (!cancellation.IsCancellationRequested)
        {
            _results.Add(new(subject, space, CheckOutcome.Error, $"could not be checked: {cause.Message}", 0, []));
        }
    }

    private void Print(CheckOptions options, int exitCode)
    {
        var width = _results.Select(each => NameOf(each).Length).DefaultIfEmpty().Max();
        foreach (var result in _results)
        {
            var message = string.Concat(result.Message.Select(character => char.IsControl(character) ? ' ' : character));
            output.WriteLine($"{NameOf(result).PadRight(width)}  {Json.WordOf(result.Outcome),-6}  {message}");
        }

        var verdict = exitCode switch
        {
            0 => "Nothing would break",
            1 => Has(CheckOutcome.Break) ? "This build would break something" : "This build would change rows",
            _ => "The check is incomplete",
        };
        output.WriteLine(options.Sample is null ? $"{verdict}." : $"{verdict}. This was only a sample.");
    }
}
