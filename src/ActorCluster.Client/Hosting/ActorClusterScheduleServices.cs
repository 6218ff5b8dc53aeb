using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Hosting.Permissions;
using ActorCluster.Client.Hosting.Schedules;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Schedules;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Hosting;

/// <summary>Registers schedules with a host, with an embedded node or a remote cluster.</summary>
public static class ActorClusterScheduleServices
{
    /// <summary>The name of the health check that is degraded while the cluster lacks a registered schedule, or has another one.</summary>
    public const string HealthCheck = "actorcluster-schedules";

    /// <summary>
    /// Puts a schedule into the client's own space when the host starts, and again if it disappears. Each occurrence fires once, however
    /// many instances run. An invalid definition fails the start. An unreachable cluster does not: the host keeps trying.
    /// </summary>
    /// <param name="services">The host's services, which must also provide an <see cref="IActorCluster"/>.</param>
    /// <param name="name">The schedule's name. The start fails if another service owns it.</param>
    /// <param name="definition">What it does, and when. The instance that starts last decides.</param>
    /// <exception cref="InvalidOperationException">The name is taken, or the cron expression or the time zone is invalid.</exception>
    public static IServiceCollection AddSchedule(this IServiceCollection services, string name, ScheduleDefinition definition)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(definition);
        var others = services.Where(service => service.ServiceType == typeof(RegisteredSchedule));
        if (others.Any(other => ((RegisteredSchedule)other.ImplementationInstance!).Name == name))
        {
            throw new InvalidOperationException($"schedule '{name}' is registered twice");
        }

        if (MistakeOf(definition) is { } mistake)
        {
            throw new InvalidOperationException($"schedule '{name}' is invalid: {mistake}");
        }

        if (ShutdownSequence.TryAdd<HostedSchedules>(services))
        {
            services.AddHealthChecks().AddCheck<HostedSchedules>(HealthCheck, HealthStatus.Degraded);
        }

        ContractBuilder.Add(services, (_, contract) => contract.Schedules.Add(name));
        NeededPermissions.Add(services, (_, needs) =>
        {
            needs.ForWork(PermittedAccess.ReadWrite, $"+schedules/{name}", spaces: null);
            needs.ForWork(PermittedAccess.Write, PermissionOf(definition.Target), spaces: null);
        });
        return services.AddSingleton(new RegisteredSchedule(name, definition));
    }

    private static string PermissionOf(ScheduleTarget target) => target.Kind switch
    {
        ScheduleTargetKind.Workflow => $"+workflows/{target.Name}",
        ScheduleTargetKind.Saga => $"+sagas/{target.Name}",
        _ => $"+topics/{target.Name}",
    };

    /// <summary>The cluster would refuse these too, but only after an embedded node has replaced its predecessor.</summary>
    private static string? MistakeOf(ScheduleDefinition definition)
    {
        if (definition.TimeZone is { Length: > 0 } zone && !TimeZoneNames.IsKnown(zone))
        {
            return $"the time zone '{zone}' is unknown: give a name such as Europe/Berlin";
        }

        try
        {
            if (definition.Cron?.Trim() is { Length: > 0 } cron)
            {
                CronText.Parse(cron, shown: cron);
                return CronText.AmbiguityOf(cron);
            }

            return null;
        }
        catch (FormatException mistake)
        {
            return mistake.Message;
        }
    }
}
