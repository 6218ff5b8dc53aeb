using System.CommandLine;
using ActorCluster.Auth.Wire;
using ActorCluster.Core.Auth;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster auth enable|disable|status</c>, and what the commands for users and roles share.</summary>
internal static class AuthCommand
{
    public static Command Create() => new("auth", "Switches authentication on and off")
    {
        new Command("enable", "Requires a login from now on; the user root must exist, and gets the role root").Changes(async (auth, _) =>
        {
            if ((await auth.CallAsync<AuthUserListResponse>(new AuthUserListRequest())).Users.Contains(AuthState.Root))
            {
                var grant = new AuthUserGrantRoleRequest { User = AuthState.Root, Role = AuthState.Root };
                await auth.CallAsync<AuthUserGrantRoleResponse>(grant);
            }

            await auth.CallAsync<AuthEnableResponse>(new AuthEnableRequest());
            return "authentication is on";
        }),
        new Command("disable", "Lets every caller do everything; users and roles are kept").Changes(async (auth, _) =>
        {
            await auth.CallAsync<AuthDisableResponse>(new AuthDisableRequest());
            return "authentication is off";
        }),
        new Command("status", "Says whether authentication is on").Shows(async (auth, _) =>
        {
            var status = await auth.CallAsync<AuthStatusResponse>(new AuthStatusRequest());
            var line = $"authentication is {(status.Enabled ? "on" : "off")}";
            return new Printout(new { enabled = status.Enabled, revision = status.AuthRevision }, line);
        }),
    };

    /// <summary>Has a command make a change, and print the line that tells of it.</summary>
    public static Command Changes(this Command command, Func<AuthCalls, ParseResult, Task<string>> change) =>
        command.Shows(async (auth, parsed) => Printout.Done(await change(auth, parsed)));

    public static Command Shows(this Command command, Func<AuthCalls, ParseResult, Task<Printout>> ask) =>
        command.Printing((client, parsed, cancellation) => ask(new AuthCalls(client, cancellation), parsed));
}
