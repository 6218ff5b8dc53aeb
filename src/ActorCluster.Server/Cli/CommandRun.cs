using System.CommandLine;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Client;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;
using Akka.Configuration;

namespace ActorCluster.Server.Cli;

/// <summary>How a command ends: expected failures become one clear line on standard error and an exit code that is not 0.</summary>
internal static partial class CommandRun
{
    private const string SpaceVariable = "ACTORCLUSTER_SPACE";

    private static readonly Option<string?> Reason = new("--reason") { Description = "Why; it is kept in the audit trail" };

    /// <summary>Gives some subcommands the option <c>--reason</c>. Their changes must be HTTP requests with an audited action.</summary>
    public static Command WithReasons(this Command parent, params string[] subcommands)
    {
        foreach (var name in subcommands)
        {
            parent.Subcommands.Single(command => command.Name == name).Options.Add(Reason);
        }

        return parent;
    }

    /// <summary>The output format.</summary>
    public static Option<string> OutputOption() =>
        new Option<string>("--output", "-o") { Description = "The output format", DefaultValueFactory = _ => "table" }
            .AcceptOnlyFromAmong("table", "json");

    /// <summary>Lets <paramref name="command"/> run <paramref name="action"/>, which returns the exit code.</summary>
    public static Command Running(this Command command, Func<ParseResult, CancellationToken, Task<int>> action)
    {
        command.SetAction(action);
        return command;
    }

    /// <summary>Lets <paramref name="command"/> run <paramref name="action"/> with a client of the cluster.</summary>
    public static Command OnCluster(this Command command, Func<ClusterCalls, ParseResult, CancellationToken, Task<int>> action)
    {
        var endpoints = new Option<string?>("--endpoints", "-e")
        {
            Description = "Client addresses, host:port, comma-separated. Default: $ACTORCLUSTER_ENDPOINTS, else ./data/nodes.json, else 127.0.0.1:2379",
        };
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
        return command.Running(async (parsed, cancellation) =>
        {
            var answersWithin = parsed.GetValue(timeout) is { Ticks: > 0 } given ? given : (TimeSpan?)null;
            using var client = ClusterCalls.Probing(
                KnownEndpoints.Resolve(parsed.GetValue(endpoints)), credentials.Read(parsed), answersWithin);
            var named = parsed.GetValue(space) ?? (Environment.GetEnvironmentVariable(SpaceVariable) is { Length: > 0 } set ? set : null);
            return await action(client.InSpace(named) with { Reason = parsed.GetValue(Reason) }, parsed, cancellation);
        });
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
            return Fail(ExitCodes.Failed, $"{PlainText.OneLine(e.Message)} (see --user, --token-file and --cert)");
        }
        catch (ActorClusterException e)
        {
            var isWrongInput = e.Code is ErrorCodes.Invalid or ErrorCodes.TooLarge;
            return Fail(isWrongInput ? ExitCodes.Refused : ExitCodes.Failed, PlainText.OneLine(e.Message));
        }
        catch (HttpRequestException e)
        {
            return Fail(ExitCodes.Failed, Endpoints.Explain(e));
        }
        catch (StartRefusedException e)
        {
            return Fail(ExitCodes.Refused, e.Reasons);
        }
        catch (Exception e) when (e is SettingsException or ConfigurationException or FormatException or UnauthorizedAccessException)
        {
            return Fail(ExitCodes.Refused, e.Message);
        }
        catch (Exception e) when (NativeLibraries.IsLoadFailure(e.GetBaseException()) && NativeLibraries.SqliteProblem() is { } problem)
        {
            return Fail(ExitCodes.Refused, problem);
        }
        catch (IOException e)
        {
            return Fail(ExitCodes.Failed, PlainText.OneLine(e.Message));
        }
        catch (Exception e)
        {
            var place = OwnMethod().Match(e.StackTrace ?? "").Value;
            return Fail(ExitCodes.Failed, $"this is a mistake in actorcluster, please report it: {e.GetType().Name} {place}: {PlainText.OneLine(e.Message)}");
        }
    }

    /// <summary>Prints a line for each error, and returns the exit code.</summary>
    public static int Fail(int exitCode, params IEnumerable<string> errors)
    {
        Stdio.Error.WriteLine("error: " + string.Join(Environment.NewLine + "error: ", errors));
        return exitCode;
    }

    /// <summary>The first method of this program in a stack trace.</summary>
    [GeneratedRegex(@"at ActorCluster\.[^\s(]+")]
    private static partial Regex OwnMethod();
}
