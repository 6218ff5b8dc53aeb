using ActorCluster.Bank;

if (args is ["branch", var number, var folder, var ports])
{
    await Branch.RunAsync(int.Parse(number), folder, new Ports([.. ports.Split(',').Select(int.Parse)]));
    return 0;
}

return await Split.RunAsync();
