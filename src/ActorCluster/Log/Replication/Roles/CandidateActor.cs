namespace ActorCluster.Replication.Roles;

/// <summary>
/// Stands for election. The rules ask for votes and count them. Clients' commands wait meanwhile, because there is no leader to take them.
/// </summary>
internal sealed class CandidateActor(RoleParts parts, RuleRunner rules) : RoleActor(parts, rules);
