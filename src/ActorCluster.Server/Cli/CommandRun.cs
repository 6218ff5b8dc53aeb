using System.CommandLine;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Akka.Configuration;

namespace ActorCluster.Server.Cli;

/// <summary>How a command ends: expected failures become one clear line on standard error and an exit code that is not 0.</summary>
internal static partial class CommandRun
{
    private const string SpaceVariable = "ACTORCLUSTER_SPACE";

    /// <summary>Where the cluster is.</summary>
    public static Option<string?> EndpointsOption() => new("--endpoints", "-e")
    {
        Description = "Client addresses, host:port, comma-separated. Default: $ACTORCLUSTER_ENDPOINTS, else ./data/nodes.json, else 127.0.0.1:2379",
    };

    /// <summary>The output format.</summary>
    public static Option<string> OutputOption()
    {
        var option = new Option<string>("--output", "-o") { Description = "The output format", DefaultValueFactory = _ => "table" };
        option.AcceptOnlyFromAmong("table", "json");
        return option;
    }

    /// <summary>Lets <paramref name="command"/> run <paramref name="action"/> with a client of the cluster.</summary>
    public static void OnCluster(
        this Command command, Option<string?> endpoints, Func<ClusterCalls, ParseResult, CancellationToken, Task<int>> action)
    {
        var timeout = new Option<TimeSpan>("--timeout")
        {
            Description = "The timeout of a request. Default: wait as long as the node is alive",
            HelpName = "TIME",
            CustomParser = NumberOptions.Seconds("--timeout", "100ms", "1d"),
        };
        command.Options.Add(endpoints);
        command.Options.Add(timeout);
        var space = new Option<string?>("--space")
        {
            Description = $"The space to use. Default: ${SpaceVariable}, else the user's default space",
            HelpName = "NAME",
        };
        command.Options.Add(space);
        var credentials = new CredentialOptions(command);
        command.SetAction((parsed, cancellation) => GuardAsync(async () =>
        {
            var answersWithin = parsed.GetValue(timeout) is { Ticks: > 0 } given ? given : (TimeSpan?)null;
            using var client = ClusterCalls.Probing(
                KnownEndpoints.Resolve(parsed.GetValue(endpoints)), credentials.Read(parsed), answersWithin);
            var named = parsed.GetValue(space) ?? (Environment.GetEnvironmentVariable(SpaceVariable) is { Length: > 0 } set ? set : null);
            return await action(client.InSpace(named), parsed, cancellation);
        }));
    }

    /// <summary>Runs <paramref name="action"/> and turns every failure into a line and an exit code: a user never sees a stack trace.</summary>
    public static async Task<int> GuardAsync(Func<Task<int>> action)
    {
        try
        {
            return await action();
        }
        catch (InterruptedException e)
        {
            return e.ExitCode;
        }
        catch (ActorClusterException e) when (e.Code == ErrorCodes.Unauthenticated)
        {
            return Say($"{PlainText.OneLine(e.Message)} (see --user and --cert)", ExitCodes.Failed);
        }
        catch (ActorClusterException e)
        {
            var isWrongInput = e.Code is ErrorCodes.Invalid or ErrorCodes.TooLarge;
            return Say(PlainText.OneLine(e.Message), isWrongInput ? ExitCodes.Refused : ExitCodes.Failed);
        }
        catch (HttpRequestException e)
        {
            return Say(Endpoints.Explain(e), ExitCodes.Failed);
        }
        catch (StartRefusedException e)
        {
            return Say(string.Join(Environment.NewLine + "error: ", e.Reasons), ExitCodes.Refused);
        }
        catch (Exception e) when (e is SettingsException or ConfigurationException or FormatException or UnauthorizedAccessException)
        {
            return Say(e.Message, ExitCodes.Refused);
        }
        catch (Exception e) when (NativeLibraries.IsLoadFailure(e.GetBaseException()) && NativeLibraries.SqliteProblem() is { } problem)
        {
            return Say(problem, ExitCodes.Refused);
        }
        catch (IOException e)
        {
            return Say(PlainText.OneLine(e.Message), ExitCodes.Failed);
        }
        catch (Exception e)
        {
            var place = OwnMethod().Match(e.StackTrace ?? "").Value;
            return Say($"this is a mistake in actorcluster, please report it: {e.GetType().Name} {place}: {PlainText.OneLine(e.Message)}", ExitCodes.Failed);
        }
    }

    /// <summary>The first method of this program in a stack trace.</summary>
    [GeneratedRegex(@"at ActorCluster\.[^\s(]+")]
    private static partial Regex OwnMethod();

    private static int Say(string message, int exitCode)
    {
        Stdio.Error.WriteLine("error: " + message);
        return exitCode;
    }
}
